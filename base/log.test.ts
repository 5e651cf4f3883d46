import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { eventually } from '../testing/eventually.ts';
import { createLog, type LogFormat } from './log.ts';

async function written(format?: LogFormat): Promise<string[]> {
  const dir = mkdtempSync(join(tmpdir(), 'kuorum-log-'));
  t.teardown(() => rmSync(dir, { recursive: true, force: true }));
  const file = join(dir, 'log');
  const store = createLog('replica-1', 'info', [file], format).child({ part: 'store', member: 'a' });
  const raft = store.child({ part: 'raft' });
  store.info({}, 'one');
  raft.info({ term: 2 }, 'two');
  raft.warn({ part: 'disk', error: new Error('full'), err: new Error('broken') }, 'three');
  raft.debug({}, 'never');
  const lines = (): string[] => readFileSync(file, 'utf8').trimEnd().split('\n');
  await eventually('all is written', () => lines().length === 3);
  return lines();
}

void t.test('a log line has each field once, with the value of the innermost logger', async (t) => {
  const lines = await written();
  for (const line of lines) t.equal(line.match(/"part":/g)?.length, 1, line);
  const parts = lines.map((line) => JSON.parse(line) as { part: string; component: string; member: string });
  t.strictSame(
    parts.map(({ part, component, member }) => [part, component, member]),
    ['store', 'raft', 'disk'].map((part) => [part, 'replica-1', 'a']),
  );
});

void t.test('a log file has readable lines if the format is text', async (t) => {
  t.match((await written('text'))[1], /^[\d:.]+ INFO {2}raft: two member=a term=2$/);
});

void t.test('a log line has the message of an Error in the field `error` or `err`', async (t) => {
  t.hasStrict(JSON.parse((await written())[2]!), { error: 'full', err: { message: 'broken' } });
});
