import { readdir, readFile, readlink, realpath, rename } from 'node:fs/promises';
import t from 'tap';
import { systemClock } from '../../../base/clock.ts';
import { seededRandom } from '../../../base/random.ts';
import { mountMissing, smallDisk } from '../../../testing/small-disk.ts';
import { ContainerLog } from './container-log.ts';

const clock = { ...systemClock, nowMs: () => 0 };
const at = '1970-01-01T00:00:00.000000Z';

void t.test('whole lines are tagged F (full), and long or unfinished lines P (partial)', async (t) => {
  const path = `${t.testdir()}/c/0.log`;
  const log = new ContainerLog(path, clock);
  await log.write('stdout', Buffer.from('one\ntw'));
  await log.write('stderr', Buffer.from('other\n'));
  await log.write('stdout', Buffer.from('o\n\n'));
  await log.write('stdout', Buffer.from(`${'x'.repeat(16 * 1024)}\n${'y'.repeat(20_000)}\nrest`));
  await log.close();
  const lines = (await readFile(path, 'utf8')).split('\n');
  t.strictSame(
    lines.map((line) => line.slice(at.length + 1, at.length + 20)),
    [
      'stdout F one',
      'stderr F other',
      'stdout F two',
      'stdout F ',
      'stdout F xxxxxxxxxx',
      'stdout P yyyyyyyyyy',
      'stdout F yyyyyyyyyy',
      'stdout P rest',
      '',
    ],
  );
  t.equal(lines[5]?.length, at.length + ' stdout P '.length + 16 * 1024);
});

void t.test('reopening a renamed log starts a new file', async (t) => {
  const path = `${t.testdir()}/0.log`;
  const log = new ContainerLog(path, clock);
  await log.write('stdout', Buffer.from('old\n'));
  await rename(path, `${path}.1`);
  await log.write('stdout', Buffer.from('still old\n'));
  await log.reopen();
  await log.write('stdout', Buffer.from('new\n'));
  await log.close();
  t.equal(await readFile(`${path}.1`, 'utf8'), `${at} stdout F old\n${at} stdout F still old\n`);
  t.equal(await readFile(path, 'utf8'), `${at} stdout F new\n`);
});

void t.test('a log has only whole entries, wherever the disk fills up', { skip: mountMissing() }, async (t) => {
  const disk = smallDisk(t);
  const random = seededRandom(1);
  const log = new ContainerLog(`${disk.folder}/0.log`, clock);
  const write = () =>
    log.write('stdout', Buffer.from(`${'x'.repeat(random.below(3000))}.\n`.repeat(1 + random.below(4))));
  for (let round = 0; round < 30; round++) {
    disk.fill(random.below(3));
    await t.rejects(
      async () => {
        for (;;) await write();
      },
      { code: 'ENOSPC' },
    );
    disk.free();
    await write();
  }
  await log.close();
  const lines = (await readFile(`${disk.folder}/0.log`, 'utf8')).trimEnd().split('\n');
  t.strictSame(
    lines.filter((line) => !/^\S+ stdout F x*\.$/.test(line)),
    [],
  );
});

void t.test('a closed log leaves no file open', { skip: process.platform !== 'linux' && 'needs /proc' }, async (t) => {
  const path = `${t.testdir()}/0.log`;
  const log = new ContainerLog(path, clock);
  await log.open();
  await Promise.all([log.close(), log.reopen()]);
  await log.reopen();
  await log.write('stdout', Buffer.from('late\n'));
  const targets = (await readdir('/proc/self/fd')).map((fd) => readlink(`/proc/self/fd/${fd}`).catch(() => ''));
  t.notOk((await Promise.all(targets)).includes(await realpath(path)));
  t.match(await readFile(path, 'utf8'), /F late\n$/);
});

void t.test('a line loses one CR before its LF, wherever the chunks are cut', async (t) => {
  const folder = t.testdir();
  for (let seed = 0; seed < 20; seed++) {
    const random = seededRandom(seed);
    const output = `${Array.from({ length: 100 }, () => 'a\r\n'[random.below(3)]).join('')}\n`;
    const path = `${folder}/${seed}.log`;
    const log = new ContainerLog(path, systemClock);
    for (let at = 0; at < output.length;) {
      const end = at + 1 + random.below(5);
      await log.write('stdout', Buffer.from(output.slice(at, end)));
      at = end;
    }
    await log.close();
    const logged = (await readFile(path, 'utf8')).replaceAll(/\S+ stdout F /g, '');
    t.equal(logged, output.replaceAll('\r\n', '\n'), `seed ${seed}`);
  }
});
