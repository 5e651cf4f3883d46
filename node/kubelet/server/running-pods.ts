import { containerState, sandboxState } from '../../cri/types.ts';
import { podLabels } from '../plan/observed-pod.ts';
import { answerJson, type KubeletRequest } from './kubelet-request.ts';

/** GET /runningpods: the runtime's pods, even those that the API server does not have. */
export async function runningPods({ options, response }: KubeletRequest): Promise<void> {
  const { cri } = options;
  const [sandboxes, { containers }] = await Promise.all([
    cri.call('ListPodSandbox', { filter: { state: { state: sandboxState.ready } } }),
    cri.call('ListContainers', { filter: { state: { state: containerState.running } } }),
  ]);
  const items = sandboxes.items.map(({ id, labels }) => ({
    metadata: { name: labels[podLabels.name], namespace: labels[podLabels.namespace], uid: labels[podLabels.uid] },
    spec: {
      containers: containers
        .filter(({ podSandboxId }) => podSandboxId === id)
        .map(({ metadata, image }) => ({ name: metadata.name, image: image.image, resources: {} })),
    },
    status: {},
  }));
  answerJson(response, { kind: 'PodList', apiVersion: 'v1', metadata: {}, items });
}
