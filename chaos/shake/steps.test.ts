import t from 'tap';
import { readScenario } from './steps.ts';

const manifest = (kind: string, rest: object = {}, apiVersion = 'v1'): string =>
  JSON.stringify({ apiVersion, kind, metadata: { name: 'a' }, ...rest });
const definition = manifest('CustomResourceDefinition', { spec: { group: 'example.test' } });
const shop = manifest('Shop', {}, 'example.test/v1');
const binding = (name: string): string => manifest('RoleBinding', { subjects: [{ kind: 'ServiceAccount', name }] });
const noNote = (text: string): void => void t.fail(text);
const kinds = (objects: readonly { kind: string }[]): string => objects.map(({ kind }) => kind).join();

void t.test('readScenario sorts steps by number, and takes what installs the operator as setup', async (t) => {
  const folder = t.testdir({
    'rbac.yaml': binding('operator'),
    '1-all.yaml': `${definition}\n---\n${shop}`,
    '2-Patch.yml': shop,
    '10-delete.yaml': shop,
    'package.json': '{}',
    'operator.js': '',
  });
  const { setup, steps, account } = await readScenario(folder, undefined, noNote);
  t.equal(kinds(setup), 'RoleBinding,CustomResourceDefinition');
  t.strictSame(
    steps.map(({ action, objects }) => `${action} ${kinds(objects)}`),
    ['apply Shop', 'patch Shop', 'delete Shop'],
  );
  t.equal(account, 'default/operator');
});

void t.test('readScenario asks which ServiceAccount is meant if several have rights', async (t) => {
  const folder = t.testdir({ '00-rights.yaml': `${binding('a')}\n---\n${binding('b')}` });
  await t.rejects(readScenario(folder, undefined, noNote), /default\/a and default\/b: .* --service-account/);
  t.equal((await readScenario(folder, 'b', noNote)).account, 'default/b');
  t.equal((await readScenario(folder, 'none', noNote)).account, undefined);
});
