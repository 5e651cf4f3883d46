import t from 'tap';
import type { KubeClient } from '../../../client/types.ts';
import { parseClusterConfig } from '../../state/config/cluster-config.ts';
import { layoutOf } from '../../state/layout/layout.ts';
import { StartOutcome } from '../start-outcome.ts';
import { readinessChecks } from './readiness.ts';

/** Returns the fault of a node that never gets ready, while every write fails with `refusal`. */
async function faultWith(refusal: string): Promise<string | undefined> {
  const resource = { get: async () => ({}), create: () => Promise.reject(new Error(refusal)) };
  const client = { resource: () => resource } as unknown as KubeClient;
  const layout = layoutOf(parseClusterConfig('', 'c'));
  // with several machines, the check does not wait for an API server of this machine
  const check = readinessChecks({ ...layout, config: { ...layout.config, machines: {} as never } }, client);
  const outcome = new StartOutcome({ members: [], quorum: 0, isNew: false, progress: () => {} });
  const poll = async (): Promise<number> => {
    for (let round = 0; round < 100; round++) await check('node-1');
    return 0;
  };
  await outcome.add('node-1', 'ready', poll());
  return outcome.faults.get('node-1');
}

void t.test('a start stops waiting for a node if the store is full, and says what to delete', async (t) => {
  const fault = await faultWith('etcdserver: mvcc: database space exceeded');
  t.match(fault, /^node-1 cannot start, because the store has reached its quota.*\n +Delete large/);
  t.notMatch(fault, /kuorum start/);
  t.equal(await faultWith('namespaces "default" already exists'), undefined);
});
