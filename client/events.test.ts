import t, { type Test } from 'tap';
import type { Event } from '../api/types/core-v1.ts';
import { systemClock, type Clock } from '../base/clock.ts';
import { eventually } from '../testing/eventually.ts';
import { createEventRecorder } from './events.ts';
import { pods } from './resources.ts';
import { ApiError, type KubeClient } from './types.ts';

const noAnswer = new ApiError(0, '', 'connection refused');
const noQuorum = new ApiError(503, 'ServiceUnavailable', 'no leader');
const unknownOutcome = new ApiError(504, 'Timeout', 'timed out');
const hurriedClock: Clock = { ...systemClock, after: (_, action) => systemClock.after(0, action) };

/** Creates a recorder whose first requests fail with `failures`. A request that gets `unknownOutcome` takes effect. */
function failingRecorder(test: Test, failures: ApiError[], clock = hurriedClock) {
  const stored = new Map<string | undefined, Event>();
  const write = async (change: () => void): Promise<void> => {
    const failure = await Promise.resolve(failures.shift());
    if (failure === undefined || failure === unknownOutcome) change();
    if (failure) throw failure;
  };
  const resource = {
    create: (event: Event) =>
      write(() => {
        if (stored.has(event.metadata.name)) throw new ApiError(409, 'AlreadyExists', 'exists');
        stored.set(event.metadata.name, event);
      }),
    patch: (name: string, _: string, change: object) => write(() => Object.assign(stored.get(name) ?? {}, change)),
  };
  const client = { resource: () => resource } as unknown as KubeClient;
  const recorder = createEventRecorder({ client, component: 'test', clock });
  test.teardown(() => recorder.stop());
  const record = (reason: string): void => recorder.event(pods, { metadata: { name: 'a' } }, 'Normal', reason, '');
  const written = (): string[] => [...stored.values()].map(({ reason, count }) => `${reason} x${count}`);
  return { recorder, record, stored, written };
}

const cases: Record<string, [failures: ApiError[], expected: string[]]> = {
  'is sent again after an outage': [
    [noAnswer, noQuorum, noAnswer],
    ['First x2', 'Last x1'],
  ],
  'is counted once if its response is lost': [[unknownOutcome], ['First x2', 'Last x1']],
  'is dropped if the server refuses it': [[new ApiError(403, 'Forbidden', 'no')], ['First x1', 'Last x1']],
  'is dropped in a long outage': [Array.from({ length: 30 }, () => noAnswer), ['Last x1']],
};
for (const [name, [failures, expected]] of Object.entries(cases)) {
  void t.test(`an event ${name}`, async (t) => {
    const { record, written } = failingRecorder(t, failures);
    for (const reason of ['First', 'First', 'Last']) record(reason);
    await eventually('the last event is written', () => written().includes('Last x1'));
    t.strictSame(written(), expected);
  });
}

void t.test('a recorder stops without waiting for its next retry', async (t) => {
  const failures = [noAnswer];
  const { recorder, record, written } = failingRecorder(t, failures, { ...systemClock, after: () => () => {} });
  record('First');
  await eventually('the write has failed', () => failures.length === 0);
  await recorder.stop();
  t.strictSame(written(), []);
});

void t.test('a long message is not cut inside a character', async (t) => {
  const { recorder, stored } = failingRecorder(t, []);
  recorder.event(pods, { metadata: { name: 'a' } }, 'Normal', 'Long', `${'a'.repeat(1023)}😀`);
  await eventually('the event is written', () => stored.size === 1);
  t.equal([...stored.values()][0]?.message, 'a'.repeat(1023));
});
