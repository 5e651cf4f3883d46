import t from 'tap';
import { exitMessage } from './exit-message.ts';

const line = (fields: object): string => JSON.stringify({ level: 30, component: 'replica-1', ...fields });
const ready = line({ msg: 'ready' });

void t.test('exitMessage finds the reason why a component exited', (t) => {
  t.equal(
    exitMessage([ready, 'kuorum: replica-1 could not start: port 7010 is in use']),
    'replica-1 could not start: port 7010 is in use',
  );
  t.equal(
    exitMessage([
      ready,
      line({ level: 50, msg: 'uncaught exception', error: 'TypeError: x\n    at y', time: 'T' }),
      ready,
    ]),
    'uncaught exception: TypeError: x (T)',
  );
  t.equal(exitMessage([line({ level: 50, msg: 'store failed: full', error: 'full' })]), 'store failed: full');
  t.equal(exitMessage([ready, line({ msg: 'stopping', signal: 'SIGTERM' })]), 'another program sent it SIGTERM');
  t.equal(exitMessage([ready, 'no JSON', 'null']), undefined, 'a killed process leaves no message');
  for (const next of ['trying again', 'retrying', 'restarting it', 'keeping the previous ones', 'releasing the lease'])
    t.equal(exitMessage([line({ level: 50, msg: `it failed; ${next}` })]), undefined, next);
  const fatal = 'FATAL ERROR: Reached heap limit Allocation failed - JavaScript heap out of memory';
  t.match(exitMessage([ready, fatal, ' 1: 0xb78db3 node::OOMErrorHandler']), /heap limit.*--max-old-space-size/);
  t.equal(exitMessage([]), undefined);
  t.end();
});
