import t from 'tap';
import { outcomeOfError } from './outcome-of.ts';

const cases: Readonly<Record<string, [details: string, outcome: object]>> = {
  'a connection that was never established: not done': [
    'No connection established. Last error: Error: connect ECONNREFUSED 127.0.0.1:1',
    { status: 'failed' },
  ],
  'a connection that broke: unknown': ['read ECONNRESET', { status: 'unknown' }],
  'no answer in time: unknown': ['Deadline exceeded after 2.001s', { status: 'unknown' }],
  'a leader that changed: unknown': ['etcdserver: leader changed', { status: 'unknown' }],
  'an overloaded server: not done': ['etcdserver: too many requests', { status: 'failed' }],
  'no such lease: a definite error': [
    'etcdserver: requested lease not found',
    { status: 'error', error: 'lease-not-found' },
  ],
  'a compacted revision: not done': ['etcdserver: mvcc: required revision has been compacted', { status: 'failed' }],
};
for (const [name, [details, outcome]] of Object.entries(cases)) {
  void t.test(`outcomeOfError of ${name}`, (t) => {
    t.match(outcomeOfError(Object.assign(new Error(`2 UNKNOWN: ${details}`), { details })), outcome);
    t.end();
  });
}
