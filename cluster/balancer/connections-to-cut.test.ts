import t from 'tap';
import { connectionsToCut } from './connections-to-cut.ts';

const connections = [
  { name: 'new', isMovable: true, isWaiting: true },
  { name: 'request', isMovable: false, isWaiting: true },
  { name: 'watch', isMovable: false, isWaiting: false },
];
const cases = [
  { name: 'one missed ping', silences: 1, isPaused: true, moved: ['new'], cut: [] },
  { name: 'a process that is busy for a very long time', silences: 1000, isPaused: false, moved: ['new'], cut: [] },
  { name: 'a paused process', silences: 3, isPaused: true, moved: ['new'], cut: ['request'] },
  { name: 'a long pause', silences: 75, isPaused: true, moved: ['new'], cut: ['request', 'watch'] },
];

void t.test('connectionsToCut cuts connections only if the API server process is paused', (t) => {
  for (const { name, silences, isPaused, ...expected } of cases) {
    const { moved, cut } = connectionsToCut({ silences, isPaused: () => isPaused, connections });
    t.strictSame({ moved: moved.map((c) => c.name), cut: cut.map((c) => c.name) }, expected, name);
  }
  t.end();
});
