import t from 'tap';
import { parse } from 'yaml';
import { readYamlFile } from '../../../api/codec/yaml.ts';
import { seededRandom } from '../../../base/random.ts';
import { mergeEntry, removeEntry, renewEntry, takenBy } from './merge-entries.ts';

const own = { server: 'https://127.0.0.1:6443', authority: 'QUFB', certificate: 'QkJC', key: 'Q0ND' };
const entry = { ...own, name: 'kuorum' };

const theirs = `# keep this file
apiVersion: v1
clusters:
- cluster:
    certificate-authority-data: ${'A'.repeat(300)}
    server: https://prod.example.com # production
  name: prod
contexts:
- context: {cluster: prod, user: me}
  name: prod
current-context: prod
kind: Config
users:
- name: me
  user:
    password: 00123
`;

void t.test('mergeEntry adds the cluster as current context; removeEntry removes it and keeps the rest', (t) => {
  const merged = mergeEntry(theirs, entry);
  t.hasStrict(parse(merged), {
    'current-context': 'kuorum',
    clusters: [{ name: 'prod' }, { name: 'kuorum', cluster: { server: own.server } }],
    users: [{ name: 'me' }, { name: 'kuorum-admin', user: { 'client-certificate-data': 'QkJC' } }],
    contexts: [{ name: 'prod' }, { name: 'kuorum', context: { cluster: 'kuorum', user: 'kuorum-admin' } }],
  });
  t.equal(mergeEntry(merged, entry), merged, 'a second merge changes nothing');
  t.equal(removeEntry(merged, entry), theirs.replace('current-context: prod', 'current-context: ""'));
  t.end();
});

void t.test('mergeEntry keeps the indentation of lists, also in files with nested lists', (t) => {
  const plain = `${theirs}    exec:\n      args:\n      - get-token\n`.replace('context: prod', 'context: ""');
  const indented = plain.replace('- get-token', '  - get-token').replaceAll(/^[ -]/gm, '  $&');
  const commented = indented.replaceAll(/^\w+:\n/gm, '$&  # mine\n');
  for (const source of [plain, indented, commented]) t.equal(removeEntry(mergeEntry(source, entry), entry), source);
  t.end();
});

const emptyOnes: Readonly<Record<string, string>> = {
  'an empty file': '',
  'a file of comments': '# mine\n',
  'the empty config that kubectl writes': 'apiVersion: v1\nclusters: null\ncontexts: null\nkind: Config\nusers: null\n',
  JSON: '{"apiVersion": "v1", "kind": "Config", "clusters": []}',
};
for (const [name, source] of Object.entries(emptyOnes)) {
  void t.test(`mergeEntry accepts ${name}, and quotes names that YAML would not read as strings`, (t) => {
    const merged = mergeEntry(source, { ...entry, name: 'no' });
    t.hasStrict(parse(merged, { version: '1.1' }), {
      apiVersion: 'v1',
      kind: 'Config',
      'current-context': 'no',
      clusters: [{ name: 'no' }],
      contexts: [{ name: 'no', context: { cluster: 'no', user: 'no-admin' } }],
    });
    if (name === 'JSON') t.type(JSON.parse(merged), 'object');
    t.end();
  });
}

void t.test('mergeEntry keeps the user’s additions to the entry', (t) => {
  const merged = mergeEntry(theirs, entry).replace(
    '    cluster: kuorum\n',
    '    cluster: kuorum\n    namespace: dev\n',
  );
  t.match(mergeEntry(merged, { ...entry, certificate: 'TkVX' }), /cluster: kuorum\n {4}namespace: dev/);
  t.end();
});

void t.test('mergeEntry refuses files that are not a kubeconfig', (t) => {
  const others = [
    'replicas: 3',
    'apiVersion: v1\nname: chart',
    'apiVersion: skaffold/v4\nkind: Config',
    'users: []\npackages: []',
  ];
  for (const source of ['- a\n', 'clusters: {a: b}\n', 'a: [b\n', ...others])
    t.throws(() => mergeEntry(source, entry), source);
  t.end();
});

void t.test('takenBy reports a name conflict only if the name belongs to another cluster', (t) => {
  t.equal(takenBy(theirs, entry), undefined);
  t.equal(takenBy(mergeEntry(theirs, entry), { ...entry }), undefined);
  t.equal(takenBy(theirs, { ...entry, name: 'prod' }), 'the cluster at https://prod.example.com');
  t.match(
    takenBy(theirs.replaceAll('user: me', 'user: kuorum-admin'), entry),
    /the user kuorum-admin of the context prod/,
  );
  t.end();
});

void t.test('renewEntry and removeEntry do not touch an entry that now points to another cluster', (t) => {
  const merged = mergeEntry(theirs, entry);
  const other = { ...entry, authority: 'T1RIRVI=', certificate: 'TkVX' };
  t.equal(renewEntry(merged, other), merged);
  t.equal(removeEntry(merged, other), merged);
  t.equal(renewEntry(theirs, entry), theirs, 'an entry that the user removed is not restored');
  t.equal(renewEntry(merged, { ...entry, certificate: 'TkVX' }), merged.replace('QkJC', 'TkVX'));
  t.end();
});

void t.test('every reader of YAML gets back the name that mergeEntry wrote', (t) => {
  const random = seededRandom(Number(process.env['KUORUM_SEED'] ?? 1));
  const parts = [...'017_+-.:eXyn~=#?,[{*&!\'" '.split(''), '0o', '0x', '<<'];
  const randomName = (): string =>
    Array.from({ length: 1 + random.below(3) }, () => parts[random.below(parts.length)]).join('');
  const readers = [readYamlFile, parse, (text: string): unknown => parse(text, { version: '1.1' })];
  const changed = ['0o7', '1_0e1', ...Array.from({ length: 150 }, randomName)].filter((name) => {
    const merged = mergeEntry('', { ...own, name });
    return readers.some((read) => (read(merged) as Record<string, unknown>)['current-context'] !== name);
  });
  t.strictSame(changed, []);
  t.end();
});
