import t from 'tap';
import { findPeer, skipUnlessInstalled } from '../../testing/peers.ts';
import { playSeparateComponents } from '../testing/separate-components.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

void t.test(
  'components in their own processes survive the loss of the leader of a real etcd',
  { skip: skipUnlessInstalled('kubectl', 'etcd') },
  (t) => playSeparateComponents(t, findPeer('etcd')!),
);
