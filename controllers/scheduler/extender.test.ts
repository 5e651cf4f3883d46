import t from 'tap';
import { startJsonServer } from '../../testing/json-server.ts';
import { wrongTypeFaults } from '../../testing/wrong-types.ts';
import type { ExtenderSettings } from './configuration/extender-settings.ts';
import { Extender } from './extender.ts';
import type { NodeInfo, PodInfo } from './framework.ts';

void t.test('in an extender’s answer, a wrong type fails the call and null counts as absent', async (t) => {
  let sent: unknown;
  const urlPrefix = await startJsonServer(t, () => sent);
  const verbs = { filterVerb: 'f', prioritizeVerb: 'p', preemptVerb: 'e', bindVerb: 'b' };
  const settings = { urlPrefix, ...verbs, weight: 2, timeoutMs: 30_000, nodeCacheCapable: true };
  const extender = new Extender(settings as ExtenderSettings);
  t.teardown(() => extender.close());
  const pod = { metadata: { name: 'p', uid: 'u' } };
  const info = { pod } as PodInfo;
  const nodes = [{ name: 'a' }] as NodeInfo[];
  const maps = ['FailedNodes', 'failedAndUnresolvableNodes', 'NodeNameToMetaVictims'];
  const check = async (valid: unknown, call: () => Promise<unknown>, expected: unknown): Promise<void> => {
    const use = (answer: unknown): Promise<unknown> => {
      sent = answer;
      return call();
    };
    t.strictSame(await use(valid), expected);
    t.strictSame(await wrongTypeFaults(valid, use, { maps }), []);
  };
  const filter = () => extender.filter(info, nodes);
  const failed = { FailedNodes: { b: 'full' }, failedAndUnresolvableNodes: { c: 'small' } };
  await check({ nodenames: ['a'], ...failed, Error: '' }, filter, { nodes, failed: { b: 'full', c: 'small' } });
  await check({ Nodes: { items: [{ metadata: { name: 'a' } }] } }, filter, { nodes, failed: {} });
  await check([{ Host: 'a', score: 3 }], () => extender.prioritize(info, nodes), new Map([['a', 6]]));
  const plans = new Map([['a', { pods: [pod], violations: 1 }]]);
  const victims = { NodeNameToMetaVictims: { a: { Pods: [{ UID: 'u' }], NumPDBViolations: 1 } } };
  await check(victims, () => extender.preempt(pod, plans, () => [pod]), plans);
  await check({ Error: '' }, () => extender.bind(pod, 'a'), undefined);
});
