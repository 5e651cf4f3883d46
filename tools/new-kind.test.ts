import { execFile } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import t from 'tap';
import { addKind } from './new-kind.ts';

/** The folders that an API server and its tests need. */
const folders = ['api', 'apiserver', 'base', 'client', 'testing', 'wire'];

const sourcesIn = (root: string): string[] =>
  folders.flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
      .filter((file) => file.endsWith('.ts') && !file.endsWith('.test.ts'))
      .map((file) => join(folder, file)),
  );

void t.test('adding a kind changes only one source file, and the API server then serves the kind', async (t) => {
  const root = mkdtempSync(join(tmpdir(), 'new-kind-'));
  t.teardown(() => rmSync(root, { recursive: true }));
  for (const folder of folders) cpSync(folder, join(root, folder), { recursive: true });
  cpSync('package.json', join(root, 'package.json'));
  symlinkSync(resolve('node_modules'), join(root, 'node_modules'));
  const record = 'api/kinds/node/runtime-class.ts';
  rmSync(join(root, record));

  const [written, test = ''] = addKind('node.k8s.io/v1', 'RuntimeClass', root);
  t.equal(written, record);
  const changed = sourcesIn(root).filter(
    (file) => readFileSync(join(root, file), 'utf8') !== readFileSync(file, 'utf8'),
  );
  t.strictSame(changed, [record]);
  const { stdout } = await promisify(execFile)('node', [test], { cwd: root });
  t.match(stdout, /^# pass|^ok 1 /m);

  t.throws(() => addKind('node.k8s.io/v1', 'RuntimeClass', root), new Error(`${record} exists`));
  t.throws(() => addKind('authentication.k8s.io/v1', 'TokenReview', root), /TokenReview objects are not stored/);
  t.throws(() => addKind('node.k8s.io/v1', 'Nothing', root), /the type table has no Nothing in node.k8s.io\/v1/);
});
