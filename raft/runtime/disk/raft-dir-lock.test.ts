import { cpSync, mkdirSync, readdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { seededRandom } from '../../../base/random.ts';
import { lockRaftDir } from './raft-dir-lock.ts';

function linkedMember(folder: string, name: string): string {
  mkdirSync(join(folder, 'log'));
  writeFileSync(join(folder, 'log', '1.wal'), '');
  mkdirSync(join(folder, name));
  symlinkSync(join(folder, 'log'), join(folder, name, 'wal'));
  return join(folder, name);
}

const outcomeOf = (dir: string) =>
  lockRaftDir(dir).then(
    (lock) => lock.release().then(() => 'locked'),
    (error: Error) => (/which holds the log of/.test(error.message) ? 'refused' : error.message),
  );

void t.test('after any copies, moves and deletions, exactly one folder may write to a linked log', async (t) => {
  const random = seededRandom(1);
  const folder = t.testdir();
  const dirs = [linkedMember(folder, 'first')];
  let owner: string | undefined;
  const wrong = [];
  const seen = new Set<string>();
  for (let step = 0; step < 300; step++) {
    const at = random.below(dirs.length);
    const dir = dirs[at]!;
    const next = join(folder, `dir-${step}`);
    const action = ['copy', 'move', 'delete', 'lock', 'lock by alias'][random.below(5)];
    if (action === 'copy') {
      cpSync(dir, next, { recursive: true });
      dirs.push(next);
    } else if (action === 'move') {
      renameSync(dir, next);
      dirs[at] = next;
    } else if (action === 'delete') {
      if (dirs.length > 1) rmSync(dirs.splice(at, 1)[0]!, { recursive: true });
    } else {
      if (action === 'lock by alias') symlinkSync(dir, next);
      if (owner === undefined || !dirs.includes(owner)) owner = dir;
      const outcome = await outcomeOf(action === 'lock' ? dir : next);
      seen.add(outcome);
      if (outcome !== (dir === owner ? 'locked' : 'refused')) wrong.push({ step, outcome });
    }
  }
  t.strictSame(wrong, []);
  t.strictSame([...seen].sort(), ['locked', 'refused']);
});

void t.test('a link to a missing log is refused with its target, and leaves no lock', async (t) => {
  const folder = t.testdir();
  const dir = linkedMember(folder, 'raft');
  rmSync(join(folder, 'log'), { recursive: true });
  t.equal(
    await outcomeOf(dir),
    `${folder} keeps its log in ${join(folder, 'log')}, which is missing. Mount or restore that folder. For a new or restored member, create it empty`,
  );
  t.strictSame(readdirSync(dir), ['wal']);
});
