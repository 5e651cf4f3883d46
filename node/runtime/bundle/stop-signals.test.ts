import t from 'tap';
import { signalForRuntime } from './stop-signals.ts';

void t.test('real-time signals become numbers, and other signals stay as the image names them', async (t) => {
  const signals = ['SIGRTMIN+3', 'RTMIN', 'SIGRTMAX-1', 'RTMAX', 'SIGQUIT', 'TERM', '15'];
  t.strictSame(signals.map(signalForRuntime), ['37', '34', '63', '64', 'SIGQUIT', 'TERM', '15']);
});
