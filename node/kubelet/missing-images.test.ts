import t from 'tap';
import type { Pod } from '../../api/types/core-v1.ts';
import { sleep, systemClock } from '../../base/clock.ts';
import type { CriClient } from '../cri/client.ts';
import { MissingImages } from './missing-images.ts';
import type { PodSources } from './sources/pod-sources.ts';

const podWith = (...images: string[]): Pod => ({
  metadata: { name: 'p', namespace: 'default' },
  spec: { containers: images.map((image, i) => ({ name: `c${i}`, image })) },
});

interface Registry {
  readonly present?: readonly string[];
  /** if true, the registry is reachable: `hasAnswer` becomes true at the first pull, even if that pull fails */
  readonly answers?: boolean;
  /** the pull succeeds, but only after 500 ms */
  readonly isLarge?: boolean;
}

function setup({ present = [], answers = false, isLarge = false }: Registry) {
  const pulls: string[] = [];
  let hasAnswer = false;
  const call = (method: string, { image }: { image: { image: string } }): Promise<object> => {
    if (image.image.includes(' ')) return Promise.reject(new Error('invalid reference'));
    if (method === 'ImageStatus') return Promise.resolve(present.includes(image.image) ? { image: { id: 'i' } } : {});
    pulls.push(image.image);
    hasAnswer ||= answers;
    if (isLarge) return sleep(500).then(() => ({ imageRef: 'i' }));
    return Promise.reject(new Error('connect ECONNREFUSED'));
  };
  const missing = new MissingImages({
    cri: { call } as unknown as CriClient,
    sources: {} as PodSources,
    clock: systemClock,
    hasAnswer: () => hasAnswer,
  });
  return { missing, pulls };
}

void t.test('reasonFor names the first missing image', async (t) => {
  const { missing, pulls } = setup({ present: ['a:1'] });
  t.match(await missing.reasonFor(podWith('a:1', 'b:1', 'c:1')), /image "b:1" is not here \(.*ECONNREFUSED\)/);
  await missing.reasonFor(podWith('b:1'));
  t.strictSame(pulls, ['b:1', 'c:1'], 'a failed pull is not repeated at once');
});

const realPods: Readonly<Record<string, [Pod, Registry]>> = {
  'all its images are on the node': [podWith('a:1'), { present: ['a:1'] }],
  'a registry answers, even with an error': [podWith('a:1'), { answers: true }],
  'a large image is being pulled': [podWith('a:1'), { answers: true, isLarge: true }],
  'its imagePullPolicy is Never': [
    { spec: { containers: [{ name: 'c', image: 'a:1', imagePullPolicy: 'Never' }] } },
    {},
  ],
  'it belongs to a Job': [
    {
      ...podWith('a:1'),
      metadata: { ownerReferences: [{ apiVersion: 'batch/v1', kind: 'Job', name: 'j', uid: 'j', controller: true }] },
    },
    {},
  ],
  'its image name is invalid': [podWith('A B'), {}],
  'its image name starts with kuorum.dev/, but is not built in': [podWith('kuorum.dev/other'), {}],
};
for (const [name, [pod, registry]] of Object.entries(realPods)) {
  void t.test(`reasonFor finds no reason to simulate a pod if ${name}`, async (t) => {
    t.equal(await setup(registry).missing.reasonFor(pod), undefined);
  });
}

void t.test('describe counts the simulated pods, and names the images that they lack', async (t) => {
  const { missing } = setup({ present: ['init:1'] });
  const pod = podWith('b:1', 'init:1', 'a:1');
  await missing.reasonFor(pod);
  t.match(missing.describe([pod]), /^1 pod is simulated until its images .*: a:1, b:1\. To run/);
  t.match(missing.describe([podWith('a:1'), podWith('a:1')]), /^2 pods are simulated until their images .*: a:1\. /);
  t.equal(missing.describe([]), undefined);
});
