/**
 * Kills a node at random moments while its pods start and end. No container may run more often than its policy allows.
 * `KUORUM_SEED` chooses other moments.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t, { type Test } from 'tap';
import { allContainerStatuses } from '../../api/pods/containers.ts';
import { isPodFinished } from '../../api/pods/pod-phase.ts';
import type { Container, Pod } from '../../api/types/core-v1.ts';
import { sleep } from '../../base/clock.ts';
import { seededRandom } from '../../base/random.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import { loadKubeconfig } from '../../client/kubeconfig.ts';
import { pods } from '../../client/resources.ts';
import { Cluster } from '../../cluster/cluster.ts';
import { busyboxImage } from '../../node/images/testing/busybox-image.ts';
import { named, pointerTo, writeLayout } from '../../node/images/testing/images.ts';
import { ociMissing } from '../../node/runtime/testing/busybox.ts';
import { eventually } from '../../testing/eventually.ts';
import { kuorum } from '../../testing/local-cluster.ts';
import { temporaryFolder } from '../../testing/temporary-folder.ts';
import { startContainerCluster } from '../testing/container-cluster.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

const seed = Number(process.env['KUORUM_SEED'] ?? 1);
const image = 'kuorum.test/busybox:1';
const containerCount = 5;
const phases = { Never: 'Succeeded', OnFailure: 'Succeeded', Always: 'Running' };
type Policy = keyof typeof phases;
type Kill = 'kubelet' | 'machine';
/** The node starts again after each list of kills. */
const rounds: Record<string, readonly Kill[][]> = {
  'the kubelet is killed twice': [['kubelet'], ['kubelet']],
  'the machine loses power': [['machine']],
  'the machine loses power while its kubelet is down': [['kubelet', 'machine']],
};

/** Each container appends its name to the pod's file in `folder` when it runs. */
function podOf(name: string, restartPolicy: string, shareProcessNamespace: boolean, folder: string): Pod {
  const stay = "trap 'exit 0' TERM; sleep 1000 & wait";
  const container = (own: string, script: string): Container => ({
    name: own,
    image,
    command: ['sh', '-c', `echo ${own} >>/runs/${name}; ${script}`],
    volumeMounts: [{ name: 'runs', mountPath: '/runs' }],
  });
  const main = (own: string, script: string) => container(own, restartPolicy === 'Always' ? stay : script);
  return {
    metadata: { name },
    spec: {
      nodeName: 'node-1',
      restartPolicy,
      shareProcessNamespace,
      terminationGracePeriodSeconds: 2,
      volumes: [{ name: 'runs', hostPath: { path: folder } }],
      initContainers: [
        container('first', 'true'),
        { ...container('sidecar', stay), restartPolicy: 'Always' },
        container('second', 'sleep 0.1'),
      ],
      containers: [main('short', 'true'), main('long', 'sleep 0.3')],
    },
  };
}

/** Checks a pod that has settled. `runs` has a container's name for each of its runs. */
function check(t: Test, pod: Pod, runs: readonly string[], lostPower: boolean): void {
  const policy = pod.spec?.restartPolicy as Policy;
  const faults: string[] = [];
  const mayFail = lostPower && policy === 'Never';
  if (pod.status?.phase !== phases[policy] && !mayFail) faults.push(`the pod is ${pod.status?.phase}`);
  for (const { name, state, lastState } of allContainerStatuses(pod)) {
    const count = runs.filter((each) => each === name).length;
    const before = lastState?.terminated;
    // in a new sandbox, init containers run again, and regular ones only if they were cut off and may restart
    const isRegular = pod.spec?.containers.some((each) => each.name === name);
    const isDone = isRegular && (policy === 'Never' || before?.exitCode === 0);
    const countMax = lostPower && !isDone ? 2 : 1;
    if (count > countMax || (count === 0 && state?.terminated?.exitCode === 0))
      faults.push(`${name} ran ${count} times`);
    if (before && countMax === 1) faults.push(`${name} was restarted`);
    if ([before, state?.terminated].some((end) => end?.reason === 'StartError')) faults.push(`${name} could not start`);
  }
  t.strictSame(faults, [], pod.metadata?.name ?? '', { runs, status: pod.status });
}

/** True if the pod has finished, or runs regular containers other than those of `lost`. */
function hasSettled(pod: Pod, lost: Pod | undefined): boolean {
  const lostIds = lost?.status?.containerStatuses?.map(({ containerID }) => containerID) ?? [];
  const runs = pod.status?.containerStatuses?.every(
    (each) => each.state?.running && !lostIds.includes(each.containerID),
  );
  return isPodFinished(pod) || (pod.spec?.restartPolicy === 'Always' && runs === true);
}

void t.test(`kills of a node (KUORUM_SEED=${seed})`, { skip: ociMissing() ?? false, timeout: 600_000 }, async (t) => {
  const folder = temporaryFolder(t);
  const cluster = await startContainerCluster(t, { nodes: { writablePaths: [folder] } });
  const busybox = await busyboxImage();
  await writeLayout(join(folder, 'layout'), [pointerTo(busybox, named(image))], [busybox]);
  await kuorum(['image', 'load', join(folder, 'layout')]);
  const client = createKubeClient({ ...loadKubeconfig(cluster.kubeconfig), userAgent: 'test' });
  t.teardown(() => client.close());
  const api = client.resource(pods);
  const random = seededRandom(seed);
  const runsOf = (name: string): string[] => readFileSync(join(folder, name), 'utf8').split('\n').slice(0, -1);

  for (const [title, restarts] of Object.entries(rounds)) {
    await t.test(title, { timeout: 300_000 }, async (t) => {
      const policies = [...Object.keys(phases), ...Object.keys(phases)];
      const all = policies.map((policy, i) =>
        podOf(`${policy.toLowerCase()}-${i}`, policy, random.below(2) === 0, folder),
      );
      const podNames = all.map(({ metadata }) => metadata?.name ?? '');
      for (const name of podNames) writeFileSync(join(folder, name), '');
      await Promise.all(all.map((pod) => api.create(pod, 'default')));
      const lostPower = restarts.flat().includes('machine');
      let lost: readonly Pod[] = [];
      for (const kills of restarts) {
        const count = random.below(all.length * containerCount);
        await eventually(`${count} containers have run`, () => podNames.flatMap(runsOf).length >= count);
        for (const kill of kills) {
          await sleep(random.below(300));
          await Cluster.open(cluster.dataDir).kill('node-1', kill === 'kubelet');
        }
        if (lostPower) lost = (await api.list()).items;
        await cluster.run('start', 'node-1');
      }
      for (const name of podNames) {
        const before = lost.find(({ metadata }) => metadata?.name === name);
        await eventually(`${name} settles`, async () => hasSettled(await api.get(name, 'default'), before));
        check(t, await api.get(name, 'default'), runsOf(name), lostPower);
      }
      await Promise.all(podNames.map((name) => api.delete(name, 'default')));
      await eventually('the pods are gone', async () => (await api.list()).items.length === 0);
    });
  }
});
