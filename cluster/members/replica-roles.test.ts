import t from 'tap';
import { parseClusterConfig } from '../state/config/cluster-config.ts';
import { layoutOf } from '../state/layout/layout.ts';
import { replicaRoles, setReplicaRole } from './replica-roles.ts';

void t.test('a removed replica runs with an external etcd, and is removed again after the return', async (t) => {
  const dataDir = t.testdir();
  const layoutWith = (text: string) => layoutOf({ ...parseClusterConfig(text, dataDir), dataDir });
  const external = layoutWith('store: {endpoints: "http://127.0.0.1:2379"}');
  setReplicaRole(layoutWith(''), 'replica-2', 'removed');
  t.strictSame(replicaRoles(external), {});
  setReplicaRole(external, 'replica-3', undefined);
  t.strictSame(replicaRoles(layoutWith('')), { 'replica-2': 'removed' });
});
