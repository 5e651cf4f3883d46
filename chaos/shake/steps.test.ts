import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { answerToExec, answerToRequest } from './answers.ts';
import { readScenario } from './steps.ts';

const manifest = (kind: string, rest: object = {}, apiVersion = 'v1'): string =>
  JSON.stringify({ apiVersion, kind, metadata: { name: 'a' }, ...rest });
const definition = manifest('CustomResourceDefinition', { spec: { group: 'example.test' } });
const shop = manifest('Shop', {}, 'example.test/v1');
const binding = (name: string): string => manifest('RoleBinding', { subjects: [{ kind: 'ServiceAccount', name }] });
const noNote = (text: string): void => void t.fail(text);
const kinds = (objects: readonly { kind: string }[]): string => objects.map(({ kind }) => kind).join();

void t.test(
  'readScenario sorts steps by number, and treats the objects that install the operator as setup',
  async (t) => {
    const folder = t.testdir({
      'rbac.yaml': binding('operator'),
      '1-all.yaml': `${definition}\n---\n${shop}`,
      '2-Patch.yml': shop,
      '10-delete.yaml': shop,
      'package.json': '{}',
      'operator.js': '',
    });
    symlinkSync('nowhere', join(folder, '.#2-Patch.yml'));
    symlinkSync('nowhere', join(folder, 'notes'));
    const { setup, steps, account } = await readScenario(folder, undefined, noNote);
    t.equal(kinds(setup), 'RoleBinding,CustomResourceDefinition');
    t.strictSame(
      steps.map(({ action, objects }) => `${action} ${kinds(objects)}`),
      ['apply Shop', 'patch Shop', 'delete Shop'],
    );
    t.equal(account, 'default/operator');
  },
);

void t.test('readScenario requires --service-account if several accounts have role bindings', async (t) => {
  const folder = t.testdir({ '00-rights.yaml': `${binding('a')}\n---\n${binding('b')}` });
  await t.rejects(readScenario(folder, undefined, noNote), /default\/a and default\/b: .* --service-account/);
  t.equal((await readScenario(folder, 'b', noNote)).account, 'default/b');
  t.equal((await readScenario(folder, 'none', noNote)).account, undefined);
});

void t.test(
  'readScenario reads the env variables of the operator’s Deployment, and reports those that it cannot resolve',
  async (t) => {
    const env = [
      { name: 'SHOP_NAMESPACE', valueFrom: { fieldRef: { fieldPath: 'metadata.namespace' } } },
      { name: 'SHOP_LOST', valueFrom: { configMapKeyRef: { name: 'absent', key: 'x' } } },
      { name: 'SHOP_URL', value: '$(SHOP_NAMESPACE)/$(SHOP_KEY)' },
      { name: 'PATH', value: '/nowhere' },
    ];
    const containers = [
      { name: 'kube-rbac-proxy', env: [{ name: 'OTHER', value: '1' }] },
      { name: 'manager', env, envFrom: [{ prefix: 'SHOP_', secretRef: { name: 'a' } }] },
    ];
    const deployment = manifest('Deployment', {
      spec: { template: { spec: { serviceAccountName: 'a', containers } } },
    });
    const secret = manifest('Secret', { stringData: { KEY: 'k' } });
    const folder = t.testdir({ '00-install.yaml': [binding('a'), deployment, secret].join('\n---\n') });
    const notes: string[] = [];
    const scenario = await readScenario(folder, undefined, (text) => notes.push(text));
    t.strictSame(scenario.env, { SHOP_KEY: 'k', SHOP_NAMESPACE: 'default', SHOP_URL: 'default/k', PATH: '/nowhere' });
    t.strictSame(notes, [
      'Deployment a: SHOP_LOST is left out: configmap "absent" not found',
      'your environment overrides PATH of Deployment a',
    ]);
  },
);

void t.test('canned answers apply from the step number in their file name onward, and later files win', async (t) => {
  const folder = t.testdir({
    'answers.yaml':
      '\ufeffexec:\r\n- {command: size, stdout: 1}\r\nports:\r\n- {port: 80, pod: db-*, path: /a/*, body: x}',
    '10-apply.yaml': shop,
    '20-answers.yaml': 'exec: [{pod: db-0, exitCode: 3}]\nports: [{port: 80, method: post, status: 503}]',
    '20-patch.yaml': shop,
    '30-answers.yaml': `apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}`,
  });
  const { steps, answers } = await readScenario(folder, undefined, noNote);
  t.equal(steps.length, 3, '30-answers.yaml is a step, because it contains a manifest');
  t.equal(answerToExec(answers, 1, 'db-0', 'ctl size')?.stdout, '1\n');
  t.equal(answerToExec(answers, 1, 'db-0', 'ctl join'), undefined);
  t.equal(answerToExec(answers, 2, 'db-0', 'ctl size')?.exitCode, 3);
  t.equal(answerToExec(answers, 2, 'db-1', 'ctl size')?.exitCode, 0);
  const request = { pod: 'db-0', port: 80, method: 'POST', path: '/a/b' };
  t.equal(answerToRequest(answers, 1, request)?.body, 'x');
  t.equal(answerToRequest(answers, 2, request)?.status, 503);
  for (const other of [{ pod: 'web' }, { port: 81 }, { path: '/b' }])
    t.equal(answerToRequest(answers, 1, { ...request, ...other }), undefined);
});

void t.test('a mistake in answers.yaml is reported with file and line', async (t) => {
  const mistakes = {
    'exec:\n- {stdot: x}': /answers\.yaml:2: .*"stdot" is unknown/,
    'ports:\n- {path: /}': /answers\.yaml:2: an answer needs a port/,
    'ports:\n- port: 80\n  status: ok': /answers\.yaml:3: status must be a whole number/,
    'ports:\n- {port: 80, path: /a?b}': /answers\.yaml:2: path must begin with/,
  };
  for (const [text, error] of Object.entries(mistakes))
    await t.rejects(readScenario(t.testdir({ 'answers.yaml': text }), undefined, noNote), error);
});

void t.test('a canned output may be empty, and keeps its indentation', async (t) => {
  const text = 'exec: [{stdout: "  a\\n  b\\n", stderr: ""}]\nports: [{port: 80, body: ""}]';
  const { answers } = await readScenario(t.testdir({ 'answers.yaml': text }), undefined, noNote);
  t.hasStrict(answers, { exec: [{ stdout: '  a\n  b\n', stderr: '' }], ports: [{ body: '' }] });
});

void t.test('readScenario accepts the null subjects that a Helm chart renders for an empty list', async (t) => {
  const folder = t.testdir({ 'rbac.yaml': manifest('RoleBinding', { subjects: null }) });
  t.equal((await readScenario(folder, undefined, noNote)).account, undefined);
});

void t.test('a custom resource of the kind Role is part of its step, not of the setup', async (t) => {
  const role = manifest('Role', {}, 'example.test/v1');
  const folder = t.testdir({ '00-crd.yaml': definition, '01-role.yaml': role, '02-delete.yaml': role });
  const { setup, steps } = await readScenario(folder, undefined, noNote);
  t.strictSame([kinds(setup), steps.length], ['CustomResourceDefinition', 2]);
});
