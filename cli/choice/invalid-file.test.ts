import { join } from 'node:path';
import { readFileSync, writeFileSync } from 'node:fs';
import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { dataDirOf, findFolder } from '../../cluster/state/project/find-folder.ts';

const cluster = { 'cluster.json': '{}' };
const dir = t.testdir({ '.kuorum': cluster, other: { ...cluster } });
const file = join(dir, 'cluster.yaml');
const warnings = t.capture(process.stderr, 'write', () => true);

function folderFor(text: string): string {
  writeFileSync(file, text);
  return dataDirOf({ file });
}

void t.test('an invalid key other than dataDir is only a warning, except for up, reset and restore', (t) => {
  for (const mistake of ['replcas: 1', 'replicas: 2', 'nodes: {number: 1}', 'timeouts: {election: 50ms}']) {
    t.equal(folderFor(mistake), join(dir, '.kuorum'), mistake);
    t.equal(folderFor(`${mistake}\ndatadir: other`), join(dir, 'other'));
    t.match(warnings.args().join(), /^kuorum: .*cluster\.yaml:1: /);
    t.throws(() => findFolder({ file }, 'project'), /cluster\.yaml:1: /);
  }
  t.equal(folderFor('"replicas": 2\nunheard-of: 1\ndataDir: other'), join(dir, 'other'));
  t.end();
});

void t.test('broken YAML in a key other than dataDir is a warning that names the chosen data folder', (t) => {
  const documented = readFileSync('cluster.yaml', 'utf8');
  const mistakes = ['tls: [a', 'name: "a', 'replicas 3', 'nodes:\n\tcount: 1', 'port: 1\nport: 2', 'cloud: a: b\r'];
  for (const mistake of mistakes) {
    t.equal(folderFor(mistake), join(dir, '.kuorum'), mistake);
    t.equal(folderFor(`${documented}${mistake}`), join(dir, '.kuorum'));
    t.equal(folderFor(`---\n${mistake}\n# dataDir: .kuorum\ndataDir: other # mine`), join(dir, 'other'));
    t.match(warnings.args().at(-1)?.[0], /^kuorum: .*cluster\.yaml:\d+: .*\nUsing the cluster in \S+other /);
    t.throws(() => findFolder({ file }, 'project'), /cluster\.yaml:\d+: /);
  }
  t.end();
});

void t.test('if the dataDir key may be misspelled or malformed, the command fails and selects no cluster', (t) => {
  const random = seededRandom(1);
  const typos = Array.from({ length: 40 }, () => {
    const letters = 'dataDir'.split('');
    for (let left = random.below(3); left >= 0; left--) letters.splice(random.below(7), random.below(2), 'x');
    return `${letters.join('')}: other`;
  });
  const others = [
    'folder: other',
    'data-dir: other\ndataDir: .kuorum',
    'nodes:\n  dataDir: other',
    'nodes:\n  dataDir:other',
    'dataDir:other',
    'dataDir: [other]',
    'dataDir: other\ndataDir: .kuorum',
    'dataDir: none',
    'dataDir other',
    'dataDir: "other',
    'dataDir:\nother',
    ' dataDir: other',
    '"folder": other',
    'port: 6443dataDir: other',
    '---\ndataDir: other',
    '<<<<<<< HEAD\ndataDir: other\n=======\n>>>>>>> main',
  ];
  for (const mistake of ['replicas: 2', 'tls: [a']) {
    for (const text of [...typos, ...others].map((each) => `${mistake}\n${each}`))
      t.throws(() => folderFor(text), /cluster\.yaml:\d: /, JSON.stringify(text));
  }
  t.end();
});
