import t from 'tap';
import { sleep } from '../../base/clock.ts';
import { eventually } from '../../testing/eventually.ts';
import { Cluster } from '../../cluster/cluster.ts';
import { startCluster } from '../../testing/local-cluster.ts';

t.setTimeout(600_000); // only catches a hang; busy machines are slow

void t.test(
  'with restartComponents, crashed components restart, and those that the user stopped or killed do not',
  async (t) => {
    const cluster = await startCluster({ replicas: 1, nodes: 2, settings: { restartComponents: true } });
    t.teardown(() => cluster.destroy());
    const pidOf = (name: string): number | undefined => Cluster.open(cluster.dataDir).stateOf(name).pid;
    await cluster.run('kill', 'node-1');
    await cluster.run('stop', 'node-2');
    for (const name of ['replica-1', 'front']) {
      const before = pidOf(name)!;
      process.kill(before, 'SIGKILL');
      await eventually(`${name} runs again`, () => ![before, undefined].includes(pidOf(name)), 120_000);
      await cluster.until('the replica is ready', ({ replicas }) => replicas[0]?.apiReady === true);
    }
    t.strictSame(['node-1', 'node-2'].map(pidOf), [undefined, undefined]);

    await cluster.run('down');
    await sleep(5000);
    t.strictSame(['replica-1', 'front'].map(pidOf), [undefined, undefined]);
  },
);
