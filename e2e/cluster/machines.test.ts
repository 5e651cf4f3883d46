/**
 * Runs the README's commands for several machines, with simulated pods.
 * The `machine-*` tests cover faults and real containers.
 */
import t from 'tap';
import { machinePlayer, machineSessionOf, longTimeoutsYaml } from '../testing/machine-session.ts';
import { machinesSkipReason, startMachines } from '../testing/test-machines.ts';

t.setTimeout(1_500_000);

void t.test(
  'a cluster of three machines survives the loss of the first machine',
  { skip: machinesSkipReason(), timeout: 1_500_000 },
  async (t) => {
    const { machines, stop } = await startMachines('a', 'b', 'c');
    t.teardown(stop);
    const { a, b, c } = machines;
    const play = machinePlayer(machines);
    const steps = machineSessionOf('README.md').map((step) => ({ ...step, expected: ['...'] }));
    const [invite, join, status, remove] = steps;
    t.equal(steps.length, 4);
    await a.ok('cat >cluster.yaml; kuorum up --detach', `replicas: 1\nnodes: {count: 0}\n${longTimeoutsYaml}`);
    await b.ok('cat >cluster.yaml', 'nodes: {runtime: simulated}');
    await c.ok('cat >cluster.yaml', 'nodes: {count: 0}');

    await play(t, [invite!, join!]);
    t.match(await b.ok('kuorum status'), /^b +this machine +learner .*\nThe cluster does not survive the loss of a\./m);
    await play(t, [invite!, { ...join!, command: join!.command.replace(/b$/, 'c') }]);
    await play(t, [{ ...status!, expected: ['...', 'The cluster survives the loss of any one machine', '...'] }]);
    t.equal(
      await c.ok('kubectl get --raw /api/v1/nodes/node-1/proxy/healthz'),
      'ok',
      "c's API server reaches b's kubelet",
    );

    await a.ok('kubectl create configmap before');
    await a.powerCut();
    await b.until('kubectl create configmap after 2>&1', /configmap\/after created|already exists/);
    t.equal(await c.ok('kubectl get configmap before after -o name'), 'configmap/before\nconfigmap/after');
    await a.boot();
    await a.ok('kuorum up --detach');

    await play(t, [{ ...remove!, expected: ['Removed b with replica-2, node-1. The cluster does not survive ...'] }]);
    t.not((await b.run('kubectl get configmap before --request-timeout=5s')).code, 0, 'b has no access');
    t.equal(await c.ok('kubectl get nodes -o name'), '');
  },
);
