import { basename, dirname, join } from 'node:path';
import t from 'tap';
import { writeWholeSync } from '../../base/files/write-whole.ts';
import { joinBy, longTimeoutsYaml } from '../testing/machine-session.ts';
import { type TestMachine, machinesSkipReason, startMachines } from '../testing/test-machines.ts';

const timeout = 1_200_000;
t.setTimeout(timeout);

/** The path is the same on all machines, but each machine has its own file there. */
const path = '/home/keys.json';

/** Writes the machine's encryption configuration, with a key for each letter in `letters`. The first key encrypts. */
function edit(machine: TestMachine, letters: string): void {
  const keys = letters.split('').map((name) => ({ name, secret: Buffer.alloc(32, name).toString('base64') }));
  const resources = [{ resources: ['secrets'], providers: [{ aescbc: { keys } }] }];
  const file = { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'EncryptionConfiguration', resources };
  writeWholeSync(join(dirname(machine.home), basename(path)), JSON.stringify(file), { mode: 0o644 });
}

void t.test(
  'a reload of the encryption configuration waits until all machines have the new key',
  { skip: machinesSkipReason(), timeout },
  async (t) => {
    const { machines, stop } = await startMachines('a', 'b');
    t.teardown(stop);
    const { a, b } = machines;
    for (const machine of [a, b]) edit(machine, 'x');
    const flags = `{encryption-provider-config: ${path}, encryption-provider-config-automatic-reload: true}`;
    const settings = `replicas: 1\nnodes: {count: 0}\nflags: {kube-apiserver: ${flags}}\n${longTimeoutsYaml}`;
    await a.ok('cat >cluster.yaml; kuorum up --detach', settings);
    await b.ok('cat >cluster.yaml', 'nodes: {count: 0}');
    await joinBy(a, b, '--replica');
    const readOnB = async (name: string): Promise<string> => {
      await a.ok(`kubectl create secret generic ${name} --from-literal=value=${name}`);
      return atob(await b.ok(`kubectl get secret ${name} -o jsonpath={.data.value}`));
    };

    edit(a, 'yx');
    await a.until('kuorum logs replica-1', /b could not read the secrets.*cannot take effect/);
    t.match(await b.ok('kuorum status'), /a does not use its edited encryption keys/);
    t.equal(await readOnB('early'), 'early');

    edit(b, 'xy');
    await a.until('kuorum logs replica-1', /reloaded the configuration/);
    t.equal(await readOnB('late'), 'late');
    t.notMatch(await b.ok('kuorum status'), /encryption keys/);

    edit(b, 'x');
    await b.until('kuorum logs replica-2', /this machine could not read the secrets that a writes.*cannot take effect/);
  },
);
