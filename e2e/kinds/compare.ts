/**
 * Prints the differences between our API server's answers and the real one's: `npm run one e2e/kinds/compare.ts [group
 * ...]`
 */
import { print } from '../../base/print.ts';
import { allGroups, byServer } from './all-groups.ts';
import { readAnswers } from './answers.ts';
import { isKnownLine, knownDifference } from './known-differences.ts';
import { differences } from './normalize.ts';
import { withOwnServer } from './own-server.ts';
import type { KindGroup } from './kind-case.ts';
import { play, type Send } from './play.ts';

const wanted = process.argv.slice(2);
const groups = allGroups.filter(({ name }) => wanted.length === 0 || wanted.includes(name));
let same = 0;
let all = 0;

async function compare(send: Send, group: KindGroup): Promise<void> {
  const expected = readAnswers(group.name);
  for (const found of await play(send, group)) {
    all++;
    const known = knownDifference(group.name, found.title);
    const real = expected.get(found.title);
    const lines =
      real === undefined
        ? [`no recorded answer; ours is ${found.status}`]
        : differences(found, real).filter((line) => !isKnownLine(line));
    if (lines.length === 0) same++;
    else print(`\n# ${group.name}: ${found.title}${known ? ` (known: ${known})` : ''}\n  ${lines.join('\n  ')}`);
  }
}

for (const [settings, members] of byServer(groups)) {
  await withOwnServer(async (send) => {
    for (const group of members) await compare(send, group);
  }, settings);
}
print(`\n${same} of ${all} answers match`);
