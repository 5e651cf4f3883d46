import type { Container, Pod, PodSpec } from '../../../api/types/core-v1.ts';
import { containerState, sandboxState, type PodSandboxStatus } from '../../cri/types.ts';
import { specHashAnnotation, type ObservedContainer, type ObservedPod } from '../plan/observed-pod.ts';
import type { Action } from '../plan/actions.ts';
import { newRecord, type PodRecord } from '../plan/pod-record.ts';
import { specHash } from '../plan/spec-hash.ts';

export const nowMs = Date.UTC(2026, 0, 2);
export const container = (name: string, more: Partial<Container> = {}): Container => ({ name, image: 'app', ...more });
export const pod = (spec: Partial<PodSpec> = {}): Pod => ({
  metadata: { name: 'p', namespace: 'default', uid: 'u' },
  spec: { containers: [container('c')], ...spec },
});
export const sandbox = (id: string, attempt = 0, state: number = sandboxState.ready): PodSandboxStatus => ({
  id,
  metadata: { name: 'p', uid: 'u', namespace: 'default', attempt },
  state,
  createdAt: (nowMs - 60_000 + attempt) * 1e6,
  network: { ip: '10.1.1.1' },
  labels: {},
  annotations: {},
});
export const found = (name: string, state: number, more: Partial<ObservedContainer> = {}): ObservedContainer => {
  const attempt = more.metadata?.attempt ?? 0;
  return {
    id: `${name}-${attempt}`,
    sandboxId: 's0',
    metadata: { name, attempt },
    state,
    createdAt: (nowMs - 50_000) * 1e6,
    startedAt: (nowMs - 50_000) * 1e6,
    finishedAt: state === containerState.exited ? (nowMs - 1000) * 1e6 : 0,
    exitCode: 0,
    image: { image: 'app' },
    imageRef: '',
    reason: '',
    message: '',
    labels: {},
    annotations: { [specHashAnnotation]: specHash(container(name)) },
    logPath: '',
    ...more,
  };
};
export const observed = (containers: ObservedContainer[], sandboxes = [sandbox('s0')]): ObservedPod => ({
  sandboxes,
  containers,
});
export const text = (action: Action): string => {
  if (action.type === 'start-container') return `start ${action.container.name}/${action.attempt}`;
  if (action.type === 'create-sandbox') return `sandbox ${action.attempt}`;
  if (action.type === 'mount-volumes') return 'mount';
  if (action.type === 'start-anew') return 'start anew';
  if (action.type === 'stop-container' && action.after?.length) return `stop ${action.id} after ${action.after.join()}`;
  return `${action.type.replace('-container', '')} ${action.id}`;
};
export const passingProbes = { started: true, ready: true, live: true };
export const record = (more: Partial<PodRecord> = {}): PodRecord => ({ ...newRecord('u'), ...more });
export const lost = (id: string, attempt = 0): PodSandboxStatus => sandbox(id, attempt, sandboxState.notReady);
