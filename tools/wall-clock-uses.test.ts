import t from 'tap';
import { wallClockProblem } from './wall-clock-uses.ts';

const unlisted = 'node/kubelet/pods/pod-actions.ts';
const listed = 'node/kubelet/pods/pod-workers.ts';

const cases: readonly (readonly [file: string, line: string, isAllowed: boolean])[] = [
  [unlisted, 'const time = rfc3339(this.#options.clock.nowMs());', true],
  [unlisted, 'const dueMs = clock.monotonicMs() + delayMs;', true],
  [unlisted, 'record.failedMs = clock.nowMs();', false],
  [unlisted, 'note(rfc3339(clock.nowMs()), machineTimeMs(clock));', false],
  [unlisted, 'const { nowMs } = this.#clock;', false],
  [unlisted, 'new Cache(systemClock.nowMs);', false],
  ['chaos/run-chaos.ts', 'while (Date.now() < deadline) {', false],
  [listed, 'nowMs: clock.nowMs(),', true],
  [listed, 'record.retryAtMs = clock.nowMs() + delayMs;', false],
  [listed, 'const startedMs = systemClock.nowMs();', false],
];

void t.test(
  'wallClockProblem allows the wall clock for timestamps, for other uses only in listed files, and never for durations',
  async (t) => {
    for (const [file, line, isAllowed] of cases) t.equal(wallClockProblem(file, line) === undefined, isAllowed, line);
  },
);
