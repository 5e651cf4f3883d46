import t from 'tap';
import { systemClock } from '../../../base/clock.ts';
import { silentLog } from '../../../base/log.ts';
import { seededRandom } from '../../../base/random.ts';
import { defaultSettings, type ControllerContext } from '../controller-context.ts';
import { FakeInformers } from '../testing/fake-informers.ts';
import { Autoscalers } from './controller.ts';
import { viewOf } from './testing/target.ts';

const lag = {
  type: 'External',
  external: { metric: { name: 'lag' }, target: { type: 'AverageValue', averageValue: '1' } },
};

/** One autoscaler and its Deployment, behind a server whose writes fail as `fault` says. */
function startWorld() {
  const world = {
    autoscaler: viewOf({ spec: { minReplicas: 0, metrics: [lag] } }).autoscaler,
    replicas: 1,
    lag: 1,
    events: [] as string[],
    fault: (): string => 'none',
  };
  const write = async (store: () => void) => {
    const fault = world.fault();
    if (fault !== 'refused') store();
    if (fault !== 'none') throw new Error(fault);
    return world.autoscaler;
  };
  const get = (path: string) => {
    const { replicas } = world;
    if (path.endsWith('/scale')) return { spec: { replicas }, status: { replicas, selector: 'app=web' } };
    if (path.includes('/lag')) return { items: [{ value: String(world.lag) }] };
    if (path === '/apis/apps/v1') return { resources: [{ name: 'deployments', kind: 'Deployment', namespaced: true }] };
    return { versions: [{ version: 'v1' }] };
  };
  const client = {
    request: async (method: string, path: string, scale: { spec: { replicas: number } }) =>
      method === 'GET' ? get(path) : write(() => (world.replicas = scale.spec.replicas)),
    resource: () => ({ updateStatus: (next: typeof world.autoscaler) => write(() => (world.autoscaler = next)) }),
  };
  const autoscalers = new Autoscalers({
    client,
    informers: new FakeInformers(),
    clock: systemClock,
    log: silentLog,
    recorder: () => ({ event: (...args: string[]) => world.events.push(`${args[3]}: ${args[4]}`) }),
    settings: { autoscaling: { ...defaultSettings.autoscaling, downscaleStabilizationMs: 0 } },
  } as unknown as ControllerContext);
  const sync = () => autoscalers.scale('default/web', world.autoscaler, (_, ms) => ms).catch(() => {});
  return { world, sync };
}

void t.test(
  'after failed writes, an autoscaler leaves zero if it went there itself, and not if a user did',
  async (t) => {
    const faults: string[] = [];
    let zeros = 0;
    for (let seed = 1; seed <= 200; seed++) {
      const random = seededRandom(seed);
      const { world, sync } = startWorld();
      world.fault = () => ['none', 'refused', 'response lost'][random.below(3)]!;
      for (let step = 0; step < 8; step++) {
        world.lag = 2 * random.below(2);
        await sync();
      }
      if (world.replicas === 0) zeros++;
      Object.assign(world, { lag: 2, fault: () => 'none' });
      await sync();
      if (world.replicas === 0) faults.push(`seed ${seed}: stays at zero`);
      world.replicas = 0;
      await sync();
      if (world.replicas !== 0) faults.push(`seed ${seed}: overrides the user`);
    }
    t.strictSame(faults, []);
    t.ok(zeros > 20, 'many runs ended at zero');
  },
);

void t.test('an autoscaler that cannot store its status reports that, and does not scale to zero', async (t) => {
  const { world, sync } = startWorld();
  Object.assign(world, { lag: 0, fault: () => 'refused' });
  await sync();
  t.strictSame(world.events, ['FailedUpdateStatus: refused']);
});
