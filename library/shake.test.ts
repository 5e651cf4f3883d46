import t from 'tap';
import { shake } from './shake.ts';

void t.test('shake() says why it has no result if a signal ends its process', async (t) => {
  const abort = new AbortController();
  const running = shake({ steps: t.testdir(), command: ['true'], signal: abort.signal });
  abort.abort();
  await t.rejects(running, { message: 'kuorum shake ended without a result (SIGTERM)' });
});
