/** Tests how `kuorum shake` decides when a step is over, which verdict a run gets, and which cases run next. */
import t from 'tap';
import type { KubeObject } from '../../../client/types.ts';
import type { Fault, Run, StepOutcome, Write } from '../run.ts';
import type { Step } from '../steps.ts';
import { missedGoals } from './goal.ts';
import { parseIgnored } from './ignored.ts';
import { nextTurn, type Turn } from './order.ts';
import type { TestCase } from './cases.ts';
import { isCleanStepOver, isFaultOver, isStepOver } from './step-end.ts';
import type { CleanStepFacts, FaultFacts, StepFacts } from './step-end.ts';
import { firstVerdicts, verdict } from './verdict.ts';
import { warningsOf } from './warnings.ts';

const timing = { settleMs: 4000, timeoutMs: 20_000, retryTimeoutMs: 65_000 };

/** Returns the shortest time without activity (`quietMs`) for which `isOver` is true. */
function endMs(isOver: (quietMs: number) => boolean): number {
  for (let quietMs = 0; quietMs <= 100_000; quietMs += 50) if (isOver(quietMs)) return quietMs;
  return Infinity;
}

void t.test('isStepOver decides when a step ends, by comparing its state with the fault-free run', async (t) => {
  const usual: StepFacts = {
    purpose: 'search',
    quietMs: 0,
    reactionMs: 100,
    isUp: true,
    awaitsRetry: false,
    state: () => 'right',
  };
  const cases: Record<string, [Partial<StepFacts>, number]> = {
    'the expected state': [{}, 300],
    'an operator that reacts slowly': [{ reactionMs: 9000 }, 4000],
    'an operator that has not opened its watches': [{ isUp: false }, 4000],
    'an unexpected state': [{ state: () => 'wrong', awaitsRetry: true }, 4000],
    'the expected state in a confirmation run': [{ purpose: 'confirm' }, 300],
    'an unexpected state in a confirmation run': [{ purpose: 'confirm', state: () => 'wrong' }, 20_000],
    'an unexpected state in a confirmation run, while a retry is pending': [
      { purpose: 'confirm', state: () => 'wrong', awaitsRetry: true },
      65_000,
    ],
    'damage that waiting cannot undo': [{ purpose: 'confirm', state: () => 'damaged' }, 1500],
    'a wait for late changes': [{ purpose: 'observe' }, 20_000],
  };
  for (const [name, [facts, wantedMs]] of Object.entries(cases))
    t.equal(
      endMs((quietMs) => isStepOver({ ...usual, ...facts, quietMs }, timing)),
      wantedMs,
      name,
    );
});

void t.test('isFaultOver decides when a lasting fault ends', async (t) => {
  const usual = { reactionMs: 100, isUp: true, keepsDown: false, changes: 0 };
  const cases: Record<string, [Partial<FaultFacts>, number]> = {
    'an operator that runs': [{}, 600],
    'an operator that is still starting': [{ isUp: false }, Infinity],
    'an operator that the fault keeps down': [{ isUp: false, keepsDown: true }, 150],
    'an operator that never stops writing': [{ changes: 101 }, 0],
  };
  for (const [name, [facts, wantedMs]] of Object.entries(cases))
    t.equal(
      endMs((quietMs) => isFaultOver({ ...usual, ...facts, quietMs }, timing)),
      wantedMs,
      name,
    );
});

void t.test('isCleanStepOver decides when a step of a reference run ends', async (t) => {
  const usual = {
    step: 1,
    hasStarted: true,
    isWatching: true,
    hasPolled: false,
    isForbidden: false,
    isHealthy: () => true,
  };
  const cases: Record<string, [Partial<CleanStepFacts>, number]> = {
    'a healthy state': [{}, 4000],
    "the operator's start": [{ step: 0 }, 1500],
    'an operator that sends no requests': [{ hasStarted: false }, Infinity],
    'an operator without watches that has polled': [{ isWatching: false, hasPolled: true }, 4000],
    'an operator without watches that has not polled yet': [{ isWatching: false }, 20_000],
    'an unhealthy state': [{ isHealthy: () => false }, 20_000],
    'missing permissions': [{ isHealthy: () => false, isForbidden: true }, 4000],
  };
  for (const [name, [facts, wantedMs]] of Object.entries(cases))
    t.equal(
      endMs((quietMs) => isCleanStepOver({ ...usual, ...facts, quietMs }, timing)),
      wantedMs,
      name,
    );
});

const crash = (step: number): Fault => ({ type: 'crash', step, write: '', occurrence: 1 });
const old = (step: number): Fault => ({ type: 'old-state', step, moment: { step: 0 } });
const down = (step: number, lastStep = step): Fault => ({ type: 'down', step, lastStep });
const mismatch = { step: 1, differences: [] };

void t.test('firstVerdicts gives a verdict for each of several faults in one run', async (t) => {
  const cases: Record<string, [typeof crash, injected: number[], Run['mismatch'], string]> = {
    'all pass': [crash, [0, 1, 2], undefined, 'passed, passed, passed'],
    'no fault is triggered': [crash, [], undefined, 'not reached, not reached, not reached'],
    'only the second fault is triggered': [crash, [1], undefined, 'not reached, passed, undecided'],
    'a mismatch after two crashes': [crash, [0, 1], mismatch, 'undecided, suspect, undecided'],
    'a mismatch after two restarts with old state': [old, [0, 1], mismatch, 'passed, suspect, undecided'],
    'a mismatch before any fault': [crash, [], mismatch, 'suspect, undecided, undecided'],
  };
  for (const [name, [faultOf, injected, found, wanted]] of Object.entries(cases))
    t.equal(firstVerdicts([1, 2, 3].map(faultOf), { injected, mismatch: found }).join(', '), wanted, name);
});

void t.test('verdict judges the rerun of a case whose fault was followed by a wrong state', async (t) => {
  const cases: [injected: number[], Run['mismatch'], pauseMs: number, string][] = [
    [[0], mismatch, 5000, 'failed'],
    [[0], undefined, 3999, 'passed'],
    [[0], undefined, 4000, 'slow'],
    [[], mismatch, 0, 'not reached'],
    [[], undefined, 0, 'not reached'],
  ];
  for (const [injected, found, pauseMs, wanted] of cases)
    t.equal(verdict({ injected, mismatch: found, steps: [undefined, { pauseMs } as StepOutcome] }, 4000), wanted);
});

const caseOf = (fault: Fault, index: number): TestCase => ({
  id: `${index}`,
  text: '',
  fault,
  rank: index / 10,
  subject: `${index}`,
});

void t.test(
  'nextTurn runs the top-ranked case together with cases of the same fault type in other steps',
  async (t) => {
    const shared = (...faults: Fault[]): string[] => nextTurn(faults.map(caseOf), []).map(({ id }) => id);
    t.strictSame(shared(down(2, 3), down(3), down(1, 2), down(1)), ['3', '0']);
    t.strictSame(shared(old(2), down(3), old(2), old(1), old(3)), ['3', '0', '2']);
  },
);

void t.test('nextTurn rotates through the fault types, and runs each case once', async (t) => {
  const cases = [old, crash, down].flatMap((faultOf) => Array.from({ length: 30 }, () => faultOf(1))).map(caseOf);
  const turns: Turn[] = [];
  for (let waiting = cases; waiting.length > 0;) {
    const turn = nextTurn(waiting, turns);
    turns.push({ cases: turn });
    waiting = waiting.filter((testCase) => !turn.includes(testCase));
  }
  const types = turns.slice(0, 5).map((turn) => turn.cases[0]!.fault.type);
  t.strictSame(types, ['old-state', 'crash', 'old-state', 'crash', 'down']);
  t.equal(turns.flatMap((turn) => turn.cases).length, cases.length);
});

void t.test('nextTurn changes the order of cases after a run has shown a symptom', async (t) => {
  const found = caseOf(crash(1), 0);
  const near = (fault: Fault, index: number): TestCase => ({ ...caseOf(fault, index), subject: found.subject });
  const next = (waiting: TestCase[], isNew?: boolean): string | undefined => {
    const suspect = isNew === undefined ? undefined : { testCase: found, isNew };
    return nextTurn(waiting, [{ cases: [found], suspect }])[0]?.id;
  };
  const missed = caseOf({ type: 'missed', step: 1, lastStep: 1 }, 2);
  t.equal(next([caseOf(crash(1), 1), missed]), '2');
  t.equal(next([caseOf(crash(1), 1), missed], true), '1', 'a new symptom raises the priority of its fault type');
  t.equal(next([caseOf(crash(1), 1), caseOf(down(1), 2)]), '1');
  t.equal(next([caseOf(crash(1), 1), caseOf(down(1), 2)], false), '2', 'a known symptom lowers that priority');
  t.equal(next([caseOf(down(1), 1), near(down(1), 2)], true), '2', 'other fault types on the same target run sooner');
  t.equal(next([near(crash(1), 1), caseOf(crash(1), 2)], true), '2', 'the same fault type and target run later');
});

const manifest = { apiVersion: 'example.test/v1', kind: 'Shop', metadata: { name: 'a' } };
const step: Step = { name: '01-apply.yaml', action: 'apply', objects: [manifest] };

void t.test('missedGoals names the applied custom resources that never become ready', async (t) => {
  const shop = (status: object): KubeObject[] => [{ ...manifest, status } as KubeObject];
  const ready = (status: string) => shop({ conditions: [{ type: 'Ready', status, message: 'why' }] });
  const cases: Record<string, [KubeObject[][], string[], ignored?: string]> = {
    'never ready': [
      [ready('False'), [], ready('False')],
      ['Shop a has status.conditions[Ready].status "False": "why"'],
    ],
    'ready once': [[ready('False'), ready('True'), ready('False')], []],
    'a phase that is not ready': [[shop({ phase: 'Initializing' })], ['Shop a has status.phase "Initializing"']],
    'an inconclusive status': [[shop({ phase: 'Running' })], []],
    'an ignored field': [[ready('False')], [], 'Shop status.conditions'],
    'an ignored object': [[ready('False')], [], 'Shop/a'],
    'an object that no step applies': [[[{ ...ready('False')[0], metadata: { name: 'b' } }]], []],
  };
  for (const [name, [states, wanted, ignored = '']] of Object.entries(cases))
    t.strictSame(missedGoals([step], states, parseIgnored([ignored], '')), wanted, name);
});

void t.test('warningsOf lists each failure once, and the steps in which the operator changes nothing', async (t) => {
  const run = { failedRequests: [], errorLines: [], writes: [{ step: 1 } as Write] };
  t.strictSame(warningsOf([run], [step, { ...step, action: 'delete' }]), []);
  const failing = { failedRequests: ['get /x: 403'], errorLines: ['1 error id=4fa0', '2 error id=b7c'], writes: [] };
  t.strictSame(warningsOf([failing], [step]), [
    'without any fault, these requests of the operator fail:\n  get /x: 403',
    'without any fault, the operator logs errors:\n  2 error id=b7c',
    'without any fault, the operator changes nothing in 01-apply.yaml',
  ]);
});
