import t from 'tap';
import { outcomeOfError } from './outcome-of.ts';

const cases: Readonly<Record<string, [details: string, outcome: object]>> = {
  'a connection that was never established: not applied': [
    'No connection established. Last error: Error: connect ECONNREFUSED 127.0.0.1:1',
    { status: 'failed' },
  ],
  'a connection that broke: unknown': ['read ECONNRESET', { status: 'unknown' }],
  'a timeout: unknown': ['Deadline exceeded after 2.001s', { status: 'unknown' }],
  'a leader change: unknown': ['etcdserver: leader changed', { status: 'unknown' }],
  'a refusal by an overloaded server: not applied': ['etcdserver: too many requests', { status: 'failed' }],
  'a lease-not-found response: a definite error': [
    'etcdserver: requested lease not found',
    { status: 'error', error: 'lease-not-found' },
  ],
  'a compaction error: not applied': ['etcdserver: mvcc: required revision has been compacted', { status: 'failed' }],
};
for (const [name, [details, outcome]] of Object.entries(cases)) {
  void t.test(`the outcome of a request after ${name}`, (t) => {
    t.match(outcomeOfError(Object.assign(new Error(`2 UNKNOWN: ${details}`), { details })), outcome);
    t.end();
  });
}
