import t from 'tap';
import { sleep, systemClock } from '../../base/clock.ts';
import { generate, numbered, repeat } from './generate.ts';
import { Latencies } from './latencies.ts';
import { measure, rateFor } from './measure.ts';

void t.test('percentiles are accurate to 1 %', (t) => {
  const latencies = new Latencies();
  t.ok(Number.isNaN(latencies.percentile(0.5)));
  for (let ms = 1; ms <= 1000; ms++) latencies.add(ms);
  for (const share of [0.001, 0.5, 0.99, 1]) t.ok(Math.abs(latencies.percentile(share) / (share * 1000) - 1) < 0.01);
  t.end();
});

void t.test('the generator keeps the wanted number of calls in flight', async (t) => {
  let inFlight = 0;
  let most = 0;
  const call = numbered(async () => {
    most = Math.max(most, ++inFlight);
    await sleep(1);
    inFlight--;
  });
  const { calls } = await repeat(call, 50, 7);
  t.strictSame({ calls, most, inFlight }, { calls: 50, most: 7, inFlight: 0 });
});

void t.test('at a fixed rate, a stall adds to the latency of each call that was due during it', async (t) => {
  const call = numbered((number) => {
    // the generator's own thread stalls, so the later calls start late and are answered at once
    if (number === 0) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 400);
    return Promise.resolve();
  });
  const due: number[] = [];
  const limits = { durationMs: 200, onEnd: (dueMs: number) => due.push(dueMs) };
  const { calls, latencies } = await generate(call, { perSecond: 100 }, limits);
  t.equal(calls, 20);
  t.strictSame(
    due.map((ms) => Math.round(ms - due[0]!)),
    Array.from({ length: 20 }, (_, i) => 10 * i),
  );
  t.ok(latencies.percentile(0.5) >= 280, 'the median call was due 100 ms into the stall');
});

void t.test('a failed call or an aborted signal ends a run', async (t) => {
  const failing = numbered((number) => (number === 3 ? Promise.reject(new Error('refused')) : sleep(1)));
  await t.rejects(repeat(failing, Infinity, 2), { message: 'refused' });
  await t.rejects(
    repeat(() => {}, 1, 1, AbortSignal.abort(new Error('enough'))),
    { message: 'enough' },
  );
});

void t.test('latency is measured at a lower rate if the server cannot sustain the wanted one', (t) => {
  t.strictSame([rateFor(2000, 9000), rateFor(2000, 2100), rateFor(2000, 130), rateFor(10, 0.5)], [2000, 1000, 70, 1]);
  t.end();
});

void t.test('a measurement reports a load generator that is never idle as the bottleneck', async (t) => {
  const limitOf = async (work: () => Promise<unknown>): Promise<boolean> => {
    const open = () => ({ call: numbered(work), close() {} });
    const subject = { usage: () => Promise.resolve({}) };
    const [outcome] = await measure({ name: 'calls', inFlight: 1, open }, [subject], { durationMs: 200, rounds: 1 });
    return outcome!.rounds[0]!.isGeneratorLimit;
  };
  t.equal(await limitOf(() => new Promise<void>((resolve) => systemClock.soon(resolve))), true);
  t.equal(await limitOf(() => sleep(400)), false);
});

/** A server that answers after `delayMs`, and refuses all calls after the first `refusesAt`. */
const server = (delayMs: number, refusesAt = Infinity) => ({
  delayMs,
  refusesAt,
  calls: 0,
  usage: () => Promise.resolve({}),
});
const calling = {
  name: 'calls',
  inFlight: 1,
  open: (subject: ReturnType<typeof server>) => ({
    call: numbered(() =>
      subject.calls++ < subject.refusesAt ? sleep(subject.delayMs) : Promise.reject(new Error('refused')),
    ),
    close() {},
  }),
};

void t.test(
  'latency is measured at a rate that the slowest server sustains, and a server gets no more calls after an error',
  async (t) => {
    const refusing = server(1, 2);
    const subjects = [server(1), server(20), refusing];
    const [fast, slow, refused] = await measure({ ...calling, rate: 100 }, subjects, { durationMs: 40, rounds: 2 });
    const rate = rateFor(100, Math.min(...[...fast!.rounds, ...slow!.rounds].map(({ perSecond }) => perSecond)));
    t.ok(rate < 100);
    t.strictSame(
      [...fast!.rounds, ...slow!.rounds].map(({ latencyAtPerSecond }) => latencyAtPerSecond),
      [rate, rate, rate, rate],
    );
    t.strictSame([refused?.error, refusing.calls], ['refused', 3]);
  },
);

void t.test('a cold-start workload ignores the time limit, and makes all callsMax calls', async (t) => {
  const [outcome] = await measure({ ...calling, isCold: true, callsMax: 20 }, [server(2)], {
    durationMs: 1,
    rounds: 1,
  });
  t.equal(outcome?.rounds[0]?.latencyCalls, 20);
});
