import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';

const module = JSON.stringify(new URL('with-temporary-folder.ts', import.meta.url).href);
const interrupt = 'process.kill(process.pid, "SIGINT"); await new Promise((resolve) => setTimeout(resolve, 60_000));';

const cases: Record<string, { before?: string; inside: string; end: number | string }> = {
  'a return': { inside: '', end: 0 },
  'an error': { inside: 'throw new Error("failed");', end: 1 },
  'an exit': { inside: 'process.exit(3);', end: 3 },
  'Ctrl-C': { inside: interrupt, end: 'SIGINT' },
  'Ctrl-C while two folders are in use': {
    inside: `await withTemporaryFolder(folder + '-', async () => { ${interrupt} });`,
    end: 'SIGINT',
  },
  "a command's own handler of Ctrl-C": {
    before: 'process.once("SIGINT", () => setImmediate(() => process.exit(4)));',
    inside: interrupt,
    end: 4,
  },
};

for (const [name, { before = '', inside, end }] of Object.entries(cases)) {
  void t.test(`withTemporaryFolder leaves nothing after ${name}`, async (t) => {
    const parent = t.testdir();
    const script = `import { withTemporaryFolder } from ${module}; ${before}
      await withTemporaryFolder(${JSON.stringify(join(parent, 'a-'))}, async (folder) => { ${inside} });`;
    const { status, signal } = spawnSync(process.execPath, ['--input-type=module', '-e', script]);
    t.strictSame([signal ?? status, readdirSync(parent)], [end, []]);
  });
}
