import t from 'tap';
import { checkNodeRules } from './node-rules.ts';

void t.test('rules that change because a slow restart has replaced the pods are no violation', async (t) => {
  let restarts = 0;
  const rules = async () =>
    JSON.stringify({ nftables: [{ rule: { table: `kuorum-services-${'ab'[restarts]}`, expr: restarts } }] }, null, 1);
  const cluster = { nodeNames: ['node-1'], shellOf: () => ({ rules }), killNode() {}, startAndWait: () => restarts++ };
  const web = { pods: async () => [{ metadata: { uid: `pod-${restarts}` } }], untilNodeReady() {} };
  const said: string[] = [];
  const run = { cluster, progress: (line: string) => said.push(line) };
  t.strictSame(await checkNodeRules(run as never, web as never), []);
  t.match(said, [/node-1 are not compared/]);
});
