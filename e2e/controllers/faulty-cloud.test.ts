/** Runs cloud providers with typical mistakes, as a user does. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { kuorum, startCluster } from '../../testing/local-cluster.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';
import { temporaryFolder } from '../../testing/temporary-folder.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow
const folder = temporaryFolder(t);

/** Writes a provider that runs `inFactory` at its start, and `inEnsure` in each call of `ensure`. */
function providerFile(name: string, inEnsure: string, inFactory = ''): string {
  const file = join(folder, `${name}.mjs`);
  writeFileSync(
    file,
    `import { readFileSync } from 'node:fs';
    export default () => {
      ${inFactory};
      let status;
      const ensure = async () => { ${inEnsure}; return (status = { ingress: [{ ip: '192.0.2.1' }] }); };
      return { name: 'mine', loadBalancers: { ensure, get: () => status, update() {}, delete() { status = undefined; } } };
    };`,
  );
  return file;
}

const stray = "Promise.reject(new Error('forgot await'))";

void t.test('--check-provider fails, and names the call with the mistake', async (t) => {
  const cases = [
    [providerFile('hang', 'await new Promise(() => {})'), /mine: loadBalancers\.ensure\(\): its promise never settles/],
    [providerFile('stray', stray), /mine: loadBalancers\.ensure\(\): unhandled error: Error: forgot await\n +at /],
    [providerFile('start', '', "throw new Error('no token')"), /cloud provider \S+start\.mjs: .*no token/],
  ] as const;
  for (const [file, text] of cases) {
    const { code, stdout, stderr } = await kuorum([
      'cloud-controller-manager',
      `--cloud-provider=${file}`,
      '--check-provider',
    ]);
    t.equal(code, 1);
    t.match(stdout + stderr, text);
  }
});

void t.test('a provider in TypeScript that needs a compiler loads too', async (t) => {
  const provider = `let status;
    const ensure = () => (status = { ingress: [{ ip: '192.0.2.1' }] });
    export default { name, loadBalancers: { ensure, get: () => status, update() {}, delete() { status = undefined; } } };`;
  const sources = {
    'enum.mts': `enum Name { own = 'mine' }; const name = Name.own; ${provider}`,
    'no-extension.mts': `import { name } from './name'; ${provider}`,
    'type-as-value.mts': `import { Name } from './name.ts'; const name: Name = 'mine'; ${provider}`,
    'commonjs.ts': `const name = 'mine'; ${provider}`,
  };
  const name = "export const name = 'mine'; export type Name = string;";
  const project = t.testdir({ ...sources, 'name.ts': name, 'package.json': '{ "type": "commonjs" }' });
  for (const file of Object.keys(sources)) {
    const outcome = await kuorum([
      'cloud-controller-manager',
      `--cloud-provider=${join(project, file)}`,
      '--check-provider',
    ]);
    t.hasStrict(outcome, { code: 0, stderr: '' }, file);
  }
});

void t.test("a provider's top-level code cannot keep, end or disturb the command that checks it", async (t) => {
  const provider = "export default { name: 'mine' };";
  const cases = {
    'timer.mjs': [`setInterval(() => {}, 1000); ${provider}`, undefined],
    'port.mjs': [
      `import { createServer } from 'node:net'; createServer().listen(0, '127.0.0.1'); ${provider}`,
      undefined,
    ],
    'prints.mjs': [`console.log('hello'); process.send?.('ready'); ${provider}`, undefined],
    'rejects.mjs': [`${stray}; ${provider}`, undefined],
    'exits.mjs': ["console.error('no token'); process.exit(0);", /exits\.mjs: it ended the process\nno token/],
    'no-export.mjs': ['setInterval(() => {}, 1000);', /no-export\.mjs exports no cloud provider/],
    'waits.mjs': ['await new Promise(() => {});', /its promise never settles/],
    'typo.cjs': ['\nconst a = ;', /typo\.cjs:2: Unexpected token/],
  } as const;
  for (const [name, [source, fault]] of Object.entries(cases)) {
    const file = join(folder, 'cluster.yaml');
    writeFileSync(join(folder, name), source);
    writeFileSync(file, `{ cloud: ./${name}, nodes: { count: 0 } }`);
    const { code, stdout, stderr } = await kuorum([
      'up',
      '--dry-run',
      '-f',
      file,
      '--data-dir',
      join(folder, 'data'),
      '--port',
      '0',
    ]);
    t.equal(code, fault === undefined ? 0 : 1, name);
    t.match(stderr, fault ?? /^$/, name);
    t.notMatch(stdout, /hello/, name);
  }
});

void t.test('a command fails if its event loop runs empty before it has finished', async (t) => {
  // without its listener, the provider's call stays pending, like any promise that a command awaits in vain
  const onlyOwn = "process.off('beforeExit', process.listeners('beforeExit').find((each) => /settles/.test(each)))";
  const file = providerFile('drain', 'await new Promise(() => {})', onlyOwn);
  const { code, stderr } = await kuorum(['cloud-controller-manager', `--cloud-provider=${file}`, '--check-provider']);
  t.equal(code, 1);
  t.match(stderr, /the command did not finish/);
});

void t.test(
  "a provider's failed start is retried, its unhandled errors are logged, and the controllers keep running",
  { skip: skipUnlessInstalled('kubectl'), timeout: 600_000 },
  async (t) => {
    const token = join(folder, 'token');
    const inEnsure = `${stray}; setTimeout(() => { throw new Error('in a timer'); })`;
    const cloud = providerFile('cluster', inEnsure, `readFileSync(${JSON.stringify(token)})`);
    const cluster = await startCluster({ replicas: 1, nodes: 0, settings: { cloud } });
    t.teardown(() => cluster.destroy());
    const kubectl = (text: string): Promise<string> => cluster.kubectl(text.split(' '));
    await kubectl('create service loadbalancer web --tcp=80');
    await eventually('the other controllers run', async () => (await kubectl('get endpointslices')).includes('web'));
    writeFileSync(token, '');
    await eventually('the Service has an address', async () =>
      (await kubectl('get service web')).includes('192.0.2.1'),
    );
    await kubectl('create deployment web --image=kuorum.dev/hello');
    await eventually('the Deployment has a pod', async () => (await kubectl('get pods -o name')) !== '');
    const log = (): Promise<string> => cluster.run('logs', 'replica-1');
    await eventually('the log has both errors', async () =>
      /ensure\(\): unhandled error: Error: forgot await.*cluster\.mjs.*in a timer/s.test(await log()),
    );
    t.notMatch(await log(), /releasing the lease/);
  },
);
