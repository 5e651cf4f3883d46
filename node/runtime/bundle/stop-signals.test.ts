import t from 'tap';
import { signalForRuntime } from './stop-signals.ts';

void t.test('real-time signals become numbers, and other signals stay as the image names them', async (t) => {
  const signals = ['SIGRTMIN+3', 'RTMIN', 'SIGQUIT', 'TERM', '15'];
  t.strictSame(signals.map(signalForRuntime), ['37', '34', 'SIGQUIT', 'TERM', '15']);
});
