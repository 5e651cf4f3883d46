import { readFileSync, existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { parseClusterConfig, saveState } from '../cluster/files.ts';
import { kuorum } from '../testing/local-cluster.ts';
import { freePort } from '../testing/ports.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

void t.test('no output flag of chaos, shake or run overwrites an input', async (t) => {
  const manifest = '{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}';
  const scenario = 'setup: [{apply: steps}]\nfaults: [kill]';
  const dir = t.testdir({
    's.yaml': scenario,
    'report.json': scenario,
    link: t.fixture('symlink', 's.yaml'),
    ignore: '',
    'test.sh': 'true',
    steps: { '01-apply.yaml': manifest },
  });
  const at = (name: string): string => join(dir, name);
  const chaos = ['chaos', '--scenario', at('s.yaml'), '--junit'];
  const shake = ['shake', '--steps', at('steps'), '--ignore', at('ignore')];
  const step = at('steps/01-apply.yaml');
  for (const args of [
    [...chaos, at('link')],
    [...chaos, step],
    [...chaos, at('test.sh')],
    ['chaos', '--scenario', at('report.json'), '--report', dir],
    [...shake, '--json', step],
    [...shake, '--junit', at('ignore')],
    ['run', '--apply', at('steps'), '--record', step],
  ]) {
    const { code, stderr } = await kuorum([...args, '--', 'sh', at('test.sh')]);
    t.not(code, 0);
    t.match(stderr, /is an input of this command/, args.join(' '));
  }
  t.strictSame([readFileSync(at('s.yaml'), 'utf8'), readFileSync(step, 'utf8')], [scenario, manifest]);
});

void t.test('a run that ends early leaves no result of an earlier run', async (t) => {
  const dir = t.testdir({ steps: { '01-apply.yaml': 'not a manifest' } });
  const old = join(dir, 'report.json');
  saveState({ ...parseClusterConfig('', 'c'), dataDir: dir }); // chaos refuses a stopped cluster
  for (const args of [
    ['chaos', '--data-dir', dir, '--junit', old, '--', 'true'],
    ['chaos', '--junit', old, '--', './missing'],
    ['shake', '--steps', join(dir, 'steps'), '--json', old, '--', 'true'],
    ['bench', '--endpoints', `127.0.0.1:${await freePort()}`, '--report', dir],
  ]) {
    writeFileSync(old, 'passed');
    t.equal((await kuorum(args)).code, args[0] === 'bench' ? 1 : 2);
    t.notOk(existsSync(old), args.join(' '));
  }
});

void t.test('a scenario file in place of the command gets the advice to use --scenario', async (t) => {
  const { code, stderr } = await kuorum(['chaos', 'mine.yaml']);
  t.strictSame([code, stderr], [2, 'kuorum: to run a scenario file, write --scenario mine.yaml\n']);
});
