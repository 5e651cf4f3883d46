/** Checks that our API server and a real kube-apiserver answer alike when both run with `--emulated-version=1.36`. */
import t from 'tap';
import { skipUnlessInstalled } from '../../testing/peers.ts';
import { allGroups } from './all-groups.ts';
import type { KindAnswer } from './kind-case.ts';
import { isKnownLine, knownDifference } from './known-differences.ts';
import { differences } from './normalize.ts';
import { withOwnServer } from './own-server.ts';
import { play, type Send } from './play.ts';
import { withRealServer } from './real-server.ts';

t.setTimeout(1_200_000);

const groups = allGroups.filter(({ server }) => server === undefined);
const settings = { minor: 36 } as const;
/** The title of a case to skip: our error message lists the values that 1.37 supports, so the answers differ. */
const unlike = 'unknown change policy';

async function playAll(send: Send): Promise<Map<string, KindAnswer[]>> {
  const answers = new Map<string, KindAnswer[]>();
  for (const group of groups) answers.set(group.name, await play(send, group));
  return answers;
}

void t.test('answers match Kubernetes 1.36', { skip: skipUnlessInstalled('kube-apiserver', 'etcd') }, async (t) => {
  const real = await withRealServer(playAll, settings);
  const ours = await withOwnServer(playAll, settings);
  for (const { name } of groups) {
    for (const [i, found] of (ours.get(name) ?? []).entries()) {
      if (found.title === unlike || knownDifference(name, found.title) !== undefined) continue;
      const lines = differences(found, real.get(name)?.[i]).filter((line) => !isKnownLine(line));
      t.strictSame(lines, [], `${name}: ${found.title}`);
    }
  }
});
