/** Records the real kube-apiserver's answers: `npm run one e2e/kinds/record.ts [group ...]` */
import { print } from '../../base/print.ts';
import { allGroups, byServer } from './all-groups.ts';
import { writeAnswers } from './answers.ts';
import { play } from './play.ts';
import { withRealServer } from './real-server.ts';

const wanted = process.argv.slice(2);
const groups = allGroups.filter(({ name }) => wanted.length === 0 || wanted.includes(name));
for (const [settings, members] of byServer(groups)) {
  await withRealServer(async (send) => {
    for (const group of members) {
      const answers = await play(send, group);
      writeAnswers(group.name, answers);
      print(`${group.name}: ${answers.length} answers`);
    }
  }, settings);
}
