import t from 'tap';
import { isAtRest } from './is-at-rest.ts';

const resting = { failures: 0, silences: 0, connections: [{ isWaiting: false }], runs: () => true };
const cases = [
  { name: 'a quiet watch', backend: resting, expected: true },
  { name: 'no connection', backend: { ...resting, connections: [] }, expected: true },
  {
    name: 'a client awaiting a response',
    backend: { ...resting, connections: [{ isWaiting: true }] },
    expected: false,
  },
  { name: 'a ping without an answer', backend: { ...resting, silences: 1 }, expected: false },
  { name: 'not ready', backend: { ...resting, failures: 1 }, expected: false },
  { name: 'a process that is paused, gone or unknown', backend: { ...resting, runs: () => false }, expected: false },
];

void t.test('isAtRest is true only for a healthy API server that no client is waiting for', (t) => {
  for (const { name, backend, expected } of cases) t.equal(isAtRest(backend), expected, name);
  t.end();
});
