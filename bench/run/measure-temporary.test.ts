import t from 'tap';
import { sleep } from '../../base/clock.ts';
import { numbered } from '../load/generate.ts';
import type { Side } from '../report/bench-result.ts';
import { BenchRun } from './bench-run.ts';
import { measureTemporary } from './measure-temporary.ts';

void t.test('measureTemporary alternates targets, restarts them for each cold start, and stops them all', async (t) => {
  const sides = ['a', 'b'].map((target): Side => ({ api: 'etcd', target }));
  const run = new BenchRun({ durationMs: 1000, rounds: 3, signal: new AbortController().signal, progress() {} }, 4);
  const running = new Set<string>();
  const calls: string[] = [];
  let starts = 0;
  const withStarted = async ({ target }: Side, use: (name: string) => Promise<void>): Promise<void> => {
    const name = `${target}${++starts}`;
    running.add(name);
    await use(name).finally(() => running.delete(name));
  };
  const subjectOf = (name: string) => Promise.resolve({ name, usage: () => Promise.resolve({}) });
  const open = ({ name }: Awaited<ReturnType<typeof subjectOf>>) => ({
    call: numbered(() => sleep(1).then(() => calls.push(name))),
    close() {},
  });
  const warm = { name: 'warm', inFlight: 1, callsMax: 1, open };
  await measureTemporary(run, { sides, withStarted, subjectOf }, [{ ...warm, name: 'cold', isCold: true }, warm]);
  t.equal(calls.join(' '), `a1 b2 a3 b4 a5 b6${' a5 b6'.repeat(4)}`);
  t.strictSame(
    run.measurements.map(({ workload, target, rounds }) => `${workload} ${target} ${rounds}`),
    ['cold a 3', 'cold b 3', 'warm a 3', 'warm b 3'],
  );
  t.equal(running.size, 0);
});
