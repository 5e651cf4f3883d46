import { join } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import type { ShakeResult } from '../../library/shake-types.ts';
import { summary } from './report.ts';
import type { Run } from './run.ts';
import type { RunExperiment } from './search.ts';
import { shakeOn, type ShakeSettings } from './shake.ts';
import { readScenario } from './steps.ts';
import { testingFile } from './testing/shake-operator.ts';

const nothing = (): void => {};

function runOf(pauseMs: number, mismatch?: Run['mismatch']): Run {
  const step = { objects: [], restless: [], turns: {}, reactionMs: 0, pauseMs };
  const watched = [{ resource: 'shops', kind: 'Shop', allowsOld: false }];
  const empty = { writes: [], acts: [], created: [], failedRequests: [], errorLines: [], durationMs: 0 };
  return { ...empty, steps: [step, step], watched, electsLeader: false, listens: false, injected: [0], mismatch };
}

async function shakeWith(t: Test, run: RunExperiment, settings: Partial<ShakeSettings>): Promise<ShakeResult> {
  const folder = t.testdir();
  return shakeOn(Promise.resolve({ run, others: [] }), {
    scenario: await readScenario(testingFile('create'), undefined, nothing),
    cases: [],
    timing: { settleMs: 1000, timeoutMs: 5000, retryTimeoutMs: 5000 },
    timeMs: Infinity,
    ignored: [],
    signal: new AbortController().signal,
    recordingOf: () => join(folder, 'recording'),
    repeatOf: (id) => id,
    note: nothing,
    onProgress: nothing,
    onFinding: nothing,
    ...settings,
  });
}

/** The case `missed:1` yields a finding. Then `down:1` reveals a late change, which restarts the search. */
async function restarted(t: Test, second: 'is interrupted' | 'passes'): Promise<ShakeResult> {
  const interrupt = new AbortController();
  const run: RunExperiment = async ({ faults: [fault] = [], timing, isRepetition }) => {
    await new Promise(setImmediate);
    if (fault === undefined) return runOf(isRepetition ? 1500 : 0);
    const differences = [{ symptom: fault.type, text: 'it is wrong', isFinal: fault.type === 'missed' }];
    if (timing.settleMs === 1000) return runOf(0, { step: 1, differences });
    if (second === 'passes') return runOf(0);
    interrupt.abort();
    return new Promise(nothing);
  };
  const reported: string[] = [];
  const result = await shakeWith(t, run, {
    cases: ['missed:1', 'down:1'],
    signal: interrupt.signal,
    onFinding: ({ plans }) => reported.push(...plans),
  });
  t.strictSame(reported, ['missed:1']);
  return result;
}

void t.test('a finding survives a restart of the search if its case does not run again', async (t) => {
  t.hasStrict(await restarted(t, 'is interrupted'), {
    notRun: 1,
    findings: [{ plans: ['missed:1'] }],
    plans: [{ id: 'missed:1', outcome: 'failed' }],
  });
});

void t.test('a finding is dropped if its case passes with the longer settle time', async (t) => {
  t.strictSame((await restarted(t, 'passes')).findings, []);
});

void t.test('a difference that does not repeat is mentioned, unless the operator was only slow', async (t) => {
  const cases = [
    [0, false, true],
    [1500, false, false],
    [1500, true, true],
  ] as const;
  for (const [pauseMs, isFinal, isMentioned] of cases) {
    const run: RunExperiment = async ({ faults = [], isRepetition }) => {
      if (faults.length === 0) return runOf(0);
      const differences = [{ symptom: 'gone', text: 'Secret a is gone', isFinal }];
      return isRepetition ? runOf(pauseMs) : runOf(0, { step: 1, differences });
    };
    const result = await shakeWith(t, run, { cases: ['down:1'] });
    const mention = ['Seen once, but not when the case ran again:', '  Secret a is gone (--plan down:1)'];
    t.strictSame(summary(result).split('\n').slice(2), ['No findings.', ...(isMentioned ? mention : [])]);
  }
});
