import t from 'tap';
import { startEtcd } from '../../apiserver/testing/debian-etcd.ts';
import { kuorumProgram } from '../testing/local-cluster.ts';
import { lacking } from '../testing/peers.ts';
import { playSeparateComponents } from '../testing/separate-components.ts';

t.setTimeout(700_000); // for a file that hangs; busy machines are slow

void t.test(
  'components in their own processes survive the loss of the store’s leader',
  { skip: lacking('kubectl') },
  (t) => {
    const { command, args } = kuorumProgram(['etcd']);
    return playSeparateComponents(t, () => startEtcd([command, ...args], 3));
  },
);
