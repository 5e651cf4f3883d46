/** Our API server must give the same answers as the real kube-apiserver, whose answers are recorded in answers/. */
import t from 'tap';
import { allGroups, byServer } from './all-groups.ts';
import { readAnswers } from './answers.ts';
import { isKnownLine, knownDifference } from './known-differences.ts';
import { differences } from './normalize.ts';
import { withOwnServer } from './own-server.ts';
import type { KindGroup } from './kind-case.ts';
import { play, type Send } from './play.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

void t.test('case titles are unique within each group of cases', async (t) => {
  for (const { name, cases } of allGroups) t.equal(new Set(cases.map(({ title }) => title)).size, cases.length, name);
});

void t.test(
  'requests for all kinds get the same answers as from the real kube-apiserver',
  { timeout: 600_000 },
  async (t) => {
    const check = async (send: Send, groups: readonly KindGroup[]): Promise<void> => {
      for (const group of groups) {
        const expected = readAnswers(group.name);
        await t.test(group.name, { timeout: 300_000 }, async (t) => {
          for (const found of await play(send, group)) {
            const why = knownDifference(group.name, found.title);
            const real = expected.get(found.title);
            const lines = differences(found, real).filter((line) => !isKnownLine(line));
            if (why === undefined) t.strictSame(lines, [], found.title);
            else t.not(lines.length, 0, `${found.title} differs: ${why}`);
          }
        });
      }
    };
    for (const [settings, groups] of byServer(allGroups)) {
      await withOwnServer((send) => check(send, groups), settings);
    }
  },
);
