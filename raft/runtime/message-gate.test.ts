import t from 'tap';
import { MessageGate } from './message-gate.ts';

const mebibyte = 1024 * 1024;
const commit = 100;

function admits({ bytes = 0, queued = 0, applied = commit, entries = [{} as never] }) {
  const gate = new MessageGate({
    raw: { role: 'follower', status: () => ({ commit }) as never },
    stateMachine: {},
    window: { bytes },
    wal: { queued },
    applied: () => applied,
    hasJustSlept: () => false,
  });
  return gate.admits({ type: 'app', from: 'a', to: 'b', term: 1, entries });
}

void t.test('a follower with a full log accepts entries only once it has applied the committed ones', (t) => {
  t.ok(admits({ bytes: 255 * mebibyte, applied: 0 }));
  t.notOk(admits({ bytes: 256 * mebibyte, applied: commit - 1 }));
  t.ok(admits({ bytes: 256 * mebibyte }), 'uncommitted entries may need a further one to be committed');
  t.ok(admits({ bytes: 256 * mebibyte, applied: 0, entries: [] }));
  t.end();
});

void t.test('a follower whose disk hangs stops queueing appends, even empty ones', (t) => {
  t.ok(admits({ queued: 9999 }));
  t.notOk(admits({ queued: 10_000, entries: [] }));
  t.end();
});
