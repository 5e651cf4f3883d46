import { spawnSync } from 'node:child_process';
import t from 'tap';
import { nodeInitScript, nodeScript } from './node-script.ts';
import { outerScript } from './outer-script.ts';

const data = "/tmp/it's my $data";
const node = {
  name: 'node-1',
  cgroup: 'kuorum-1',
  folder: `${data}/run/ground/node-1`,
  files: `${data}/node-1`,
  kept: [data, '/tmp/images', '/work'],
  addresses: ['10.95.0.2', 'fd00:10:95::2'],
  podCidr: '10.244.1.0/24,fd00:10:244:1::/64',
  simulatedPodCidr: '10.244.1.128/25,fd00:10:244:1:8000::/65',
  nameserver: '10.95.0.1',
};
const outer = {
  folder: `${data}/run/ground/outer`,
  stateFile: '../../../cluster.json',
  cgroup: 'kuorum-1',
  writable: [data, '/tmp/images', `${data}/more`],
  apiAddresses: ['10.95.0.1', 'fd00:10:95::1'],
  addMissing: [],
  toProtect: [{ path: '/', options: 'ro,relatime' }],
};

const scripts = {
  outerScript: outerScript(outer),
  nodeScript: nodeScript(node),
  nodeInitScript: nodeInitScript(node),
};
for (const [name, script] of Object.entries(scripts)) {
  void t.test(`${name} is valid shell, even if paths contain quotes, spaces or $`, (t) => {
    const { status, stderr } = spawnSync('sh', ['-n'], { input: script, encoding: 'utf8' });
    t.equal(status, 0, stderr);
    t.end();
  });
}

void t.test('outerScript mounts last the writable folder that contains its own working directory', (t) => {
  const back = scripts.outerScript.split('\n').filter((line) => line.startsWith('mount --rbind kept'));
  t.strictSame(back, ['mount --rbind kept/0 /tmp/images', `mount --rbind kept/1 '/tmp/it'\\''s my $data'`]);
  t.end();
});

void t.test('nodeInitScript keeps host folders visible even if the node’s own mounts would hide them', (t) => {
  const [setArguments] = scripts.nodeInitScript.split('\n');
  const { stdout } = spawnSync('sh', ['-c', `${setArguments}; shift 4; printf '%s\\n' "$@"`], { encoding: 'utf8' });
  t.equal(stdout, `${data}\n/tmp/images\n`, '/work is not listed, because no mount of the node hides it');
  t.end();
});
