import t from 'tap';
import { skipUnlessInstalled } from '../../testing/peers.ts';
import { playSeparateComponents } from '../testing/separate-components.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

void t.test(
  'components in their own processes survive the loss of the store’s leader',
  { skip: skipUnlessInstalled('kubectl') },
  (t) => playSeparateComponents(t, 'kuorum'),
);
