import type { Pod } from '../../api/types/core-v1.ts';
import { systemClock } from '../../base/clock.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import { pods } from '../../client/resources.ts';
import { numbered, repeat } from '../load/generate.ts';
import type { Session, Workload } from '../load/measure.ts';
import { ApiCaller, type ApiTarget } from '../targets/api-target.ts';

export type ApiWorkload = Workload<ApiTarget>;

const connections = 6;
const listed = 500;
const phaseCreatesMax = 5000;
/**
 * The maximum number of pods in one measurement phase, small enough that the pods of all phases fit on one node.
 * They all start together, because a smaller second wave would lower the measured rate.
 */
const phasePodsMax = 10;
const podTimeoutMs = 45_000;

export const configMapsPath = ({ namespace }: ApiTarget): string => `/api/v1/namespaces/${namespace}/configmaps`;
const configMap = (name: string): string =>
  JSON.stringify({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name, labels: { app: 'bench' } },
    data: { a: 'one', b: 'two', c: 'three' },
  });

/** Opens a session with several connections. Each call runs `request` on the next connection, round-robin. */
export async function session(
  target: ApiTarget,
  request: (caller: ApiCaller, number: number) => Promise<void>,
): Promise<Session> {
  const callers = Array.from({ length: connections }, () => new ApiCaller(target));
  await Promise.allSettled(callers.map((caller) => caller.send('/version')));
  return {
    call: numbered((number) => request(callers[number % connections]!, number)),
    close: async () => void (await Promise.all(callers.map((caller) => caller.close()))),
  };
}

const creates = (name: string) => (target: ApiTarget) =>
  session(target, (caller, number) => caller.send(configMapsPath(target), configMap(`${name}-${number}`)));

/** Creates `count` ConfigMaps whose names begin with `name`, then repeats a GET of `configMapsPath` + `pathEnd`. */
export const reads =
  (name: string, count: number, pathEnd: string) => async (target: ApiTarget, signal?: AbortSignal) => {
    const filling = await creates(name)(target);
    try {
      await repeat(filling.call, count, 16, signal);
    } finally {
      await filling.close();
    }
    const path = configMapsPath(target) + pathEnd;
    return session(target, (caller) => caller.send(path));
  };

/** Returns a pod that satisfies the Pod Security level `restricted`. */
const podOf = (name: string, image: string): Pod => ({
  metadata: { name },
  spec: {
    terminationGracePeriodSeconds: 1,
    automountServiceAccountToken: false,
    securityContext: { runAsNonRoot: true, runAsUser: 65_535, seccompProfile: { type: 'RuntimeDefault' } },
    containers: [
      {
        name: 'idle',
        image,
        imagePullPolicy: 'IfNotPresent',
        securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
      },
    ],
  },
});

/** Returns why a pod cannot start, or undefined if it may still start. */
function obstacleOf({ status }: Pod): string | undefined {
  const waiting = status?.containerStatuses?.[0]?.state?.waiting;
  if (/^Err|Error$|BackOff$|^Invalid/.test(waiting?.reason ?? '')) {
    return `${waiting?.reason}: ${waiting?.message ?? ''} (use --image to choose another image)`;
  }
  if (status?.phase === 'Failed') return status.message ?? 'it has failed';
  return status?.conditions?.find(({ reason }) => reason === 'Unschedulable')?.message;
}

/** Each call creates a pod, and ends when a watch shows that the pod is running. */
async function podStarts({ config, namespace, image }: ApiTarget): Promise<Session> {
  const client = createKubeClient({ ...config, userAgent: 'kuorum-bench' });
  const resource = client.resource(pods);
  const waiting = new Map<string, (error?: unknown) => void>();
  const closing = new AbortController();
  const follow = async (): Promise<void> => {
    for await (const event of resource.watch({ namespace, signal: closing.signal })) {
      if (event.type === 'ERROR') throw new Error(event.object.message);
      const name = event.object.metadata?.name ?? '';
      const obstacle = obstacleOf(event.object);
      if (obstacle !== undefined) waiting.get(name)?.(new Error(`a pod does not start: ${obstacle}`));
      else if (event.object.status?.phase === 'Running') waiting.get(name)?.();
    }
    throw new Error('the watch of pods has ended');
  };
  const following = follow().catch((error: unknown) => waiting.forEach((end) => end(error)));
  const start = (name: string): Promise<void> =>
    new Promise((resolve, reject) => {
      const late = `a pod is not running after ${podTimeoutMs / 1000} s`;
      const cancel = systemClock.after(podTimeoutMs, () => end(new Error(late)));
      const end = (error?: unknown): void => {
        cancel();
        waiting.delete(name);
        if (error === undefined) resolve();
        else reject(error);
      };
      waiting.set(name, end);
      resource.create(podOf(name, image), namespace).catch(end);
    });
  return {
    call: numbered((number) => start(`pod-${number}`)),
    async close() {
      closing.abort();
      await following;
      await client.close();
    },
  };
}

/** The most objects that a run creates if each workload has `phases` phases. Cold-start workloads do not count. */
export const objectsMax = (phases: number): Record<'configmaps' | 'pods', number> => ({
  configmaps: phases * phaseCreatesMax + listed + 1,
  pods: phases * phasePodsMax,
});

export const apiWorkloads: readonly ApiWorkload[] = [
  { name: 'first 500 creates', isCold: true, callsMax: 500, inFlight: 16, open: creates('first') },
  { name: 'creates', callsMax: phaseCreatesMax, inFlight: 64, rate: 200, open: creates('made') },
  { name: 'gets', inFlight: 64, rate: 1000, open: reads('got', 1, '/got-0') },
  // lists are sorted by name, so the prefix `all` makes `limit` select this workload's objects
  { name: 'lists of 500 objects', inFlight: 16, rate: 50, open: reads('all', listed, `?limit=${listed}`) },
  { name: 'pod starts', callsMax: phasePodsMax, inFlight: phasePodsMax, rate: 10, open: podStarts },
];
