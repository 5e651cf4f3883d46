import t from 'tap';
import type { Job, JobSpec, JobStatus, PodFailurePolicyRule } from '../../../api/types/batch-v1.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { accountFor, countReleased, finishedStatus, suspensionOf } from './accounting.ts';
import { backoffRemainingMs, nextBackoff, noBackoff, type Backoff } from './backoff.ts';
import { IndexSet } from './index-set.ts';
import { jobPod } from './job-pod.ts';
import { countsOf, isComplete, planPods, verdictOf, type PodsPlan } from './plan.ts';
import { failureCountAnnotation, indexAnnotation, observeJob, trackingFinalizer, type JobView } from './view.ts';

const nowMs = Date.parse('2026-01-02T00:00:00Z');
const now = '2026-01-02T00:00:00Z';
const ago = (seconds: number): string => new Date(nowMs - seconds * 1000).toISOString();

const job = (spec: Partial<JobSpec> = {}, status: JobStatus = {}): Job => ({
  metadata: { name: 'j', namespace: 'n', uid: 'j' },
  spec: { parallelism: 1, completions: 1, backoffLimit: 6, template: { spec: { containers: [] } }, ...spec },
  status: { startTime: ago(100), ...status },
});

interface PodFacts {
  phase?: string;
  index?: number;
  /** how often the index had failed before */
  failures?: number;
  code?: number;
  endedAgo?: number;
  isCounted?: boolean;
  isLeaving?: boolean;
  restarts?: number;
}

function pod(name: string, facts: PodFacts = {}): Pod {
  const { phase = 'Running', index, failures, code, endedAgo = 0, isCounted, isLeaving, restarts = 0 } = facts;
  const annotations: Record<string, string> = {};
  if (index !== undefined) annotations[indexAnnotation] = String(index);
  if (failures !== undefined) annotations[failureCountAnnotation] = String(failures);
  const terminated = { exitCode: code ?? (phase === 'Failed' ? 1 : 0), finishedAt: ago(endedAgo) };
  const state = phase === 'Failed' || phase === 'Succeeded' ? { terminated } : {};
  return {
    metadata: {
      name,
      namespace: 'n',
      uid: name,
      annotations,
      creationTimestamp: ago(50),
      deletionTimestamp: isLeaving ? ago(0) : undefined,
      finalizers: isCounted ? [] : [trackingFinalizer],
    },
    status: {
      phase,
      containerStatuses: [{ name: 'c', image: '', imageID: '', ready: false, restartCount: restarts, state }],
    },
  };
}

const view = (of: Job, pods: Pod[] = [], backoff: Backoff = noBackoff): JobView =>
  observeJob({ job: of, pods, released: new Set(), backoff, nowMs });
const failed = (name: string, facts: PodFacts = {}): Pod => pod(name, { phase: 'Failed', ...facts });
const done = (name: string, facts: PodFacts = {}): Pod => pod(name, { phase: 'Succeeded', ...facts });

void t.test('IndexSet parses and prints index ranges such as 1,3-5,7', (test) => {
  for (const [text, short] of [
    ['', ''],
    ['1,3-5,7', '1,3-5,7'],
    ['0,1', '0,1'],
    ['0-1,2', '0-2'],
    ['2-3,x,8-20', '2,3,8,9'],
    ['12', ''],
  ] as const) {
    test.equal(String(IndexSet.parse(text, 10)), short, text);
  }
  const set = IndexSet.of([5, 1, 2, 2]);
  test.strictSame([set.size, set.has(2), set.has(3)], [3, true, false]);
  test.strictSame(set.missing(3, 10), [0, 3, 4]);
  test.strictSame(set.missing(9, 6), [0, 3, 4]);
  test.equal(set.overlap(IndexSet.parse('2-5', 10)), 2);
  test.end();
});

void t.test('planPods creates and deletes a Job’s pods according to parallelism, completions and backoff', (test) => {
  const indexed: Partial<JobSpec> = { completionMode: 'Indexed', parallelism: 3, completions: 5 };
  const perIndex = { ...indexed, backoffLimitPerIndex: 2 };
  const cases: [string, JobView, string][] = [
    ['a new Job gets as many pods as its parallelism', view(job({ parallelism: 3, completions: 5 })), 'create 3'],
    [
      'new pods do not exceed the remaining completions',
      view(job({ parallelism: 3, completions: 5 }, { succeeded: 4 })),
      'create 1',
    ],
    ['enough pods are running', view(job(), [pod('a')]), 'none'],
    ['one too many: the pending pod is deleted', view(job(), [pod('a'), pod('b', { phase: 'Pending' })]), '-b'],
    ['work queue: starts at full parallelism', view(job({ parallelism: 2, completions: undefined })), 'create 2'],
    [
      'work queue: no new pods after a success',
      view(job({ parallelism: 2, completions: undefined }), [done('a'), pod('b')]),
      'none',
    ],
    ['suspended', view(job({ suspend: true }), [pod('a')]), '-a'],
    ['a failure delays the next pod', view(job(), [failed('a', { endedAgo: 4 })]), 'wait 6000'],
    [
      'a second failure doubles the delay',
      view(job({}, { failed: 1 }), [failed('a')], { failures: 1, lastFailureMs: 0 }),
      'wait 20000',
    ],
    ['the pod is created after the delay', view(job(), [failed('a', { endedAgo: 11 })]), 'create 1'],
    ['a terminating pod is replaced after the back-off', view(job(), [pod('a', { isLeaving: true })]), 'wait 10000'],
    [
      'podReplacementPolicy Failed waits until the pod has terminated',
      view(job({ podReplacementPolicy: 'Failed' }), [pod('a', { isLeaving: true })]),
      'none',
    ],
    ['Indexed: creates pods for the lowest indexes first', view(job(indexed)), 'create 0 1 2'],
    [
      'Indexed: creates pods for the remaining indexes',
      view(job(indexed, { completedIndexes: '0-1' }), [pod('c', { index: 2 })]),
      'create 3 4',
    ],
    [
      'Indexed: deletes pods with a duplicate, missing or invalid index',
      view(job(indexed), [
        pod('a', { index: 0 }),
        pod('b', { index: 0, phase: 'Pending' }),
        pod('c'),
        pod('d', { index: 9 }),
      ]),
      '-b -c -d',
    ],
    [
      'each index has its own back-off',
      view(job(perIndex), [failed('a', { index: 0 }), failed('b', { index: 1, endedAgo: 11 })]),
      'create 1 2',
    ],
    [
      'an index that has exceeded backoffLimitPerIndex is not retried',
      view(job(perIndex), [failed('a', { index: 0, failures: 2, endedAgo: 999 })]),
      'create 1 2 3',
    ],
  ];
  const words = (plan: PodsPlan): string => {
    if (plan.action === 'wait') return `wait ${plan.delayMs}`;
    if (plan.action === 'delete') return plan.pods.map(({ metadata }) => `-${metadata?.name ?? ''}`).join(' ');
    if (plan.action === 'none') return 'none';
    const indexes = plan.pods.map(({ index }) => index);
    return `create ${indexes[0] === undefined ? indexes.length : indexes.join(' ')}`;
  };
  for (const [name, of, expected] of cases) test.equal(words(planPods(of)), expected, name);
  test.end();
});

void t.test('verdictOf decides whether a Job ends, and with which reason', (test) => {
  const rule = (action: string, values: number[]): PodFailurePolicyRule => ({
    action,
    onExitCodes: { operator: 'In', values },
  });
  const policy = { podFailurePolicy: { rules: [rule('Ignore', [1]), rule('FailIndex', [5]), rule('FailJob', [42])] } };
  const indexed: Partial<JobSpec> = { completionMode: 'Indexed', parallelism: 3, completions: 3 };
  const perIndex = { ...indexed, backoffLimitPerIndex: 0 };
  const successPolicy = { rules: [{ succeededIndexes: '0,2', succeededCount: 1 }] };
  const cases: [string, JobView, string | undefined][] = [
    ['a pod is still running', view(job(), [pod('a')]), undefined],
    ['as many failures as backoffLimit', view(job({ backoffLimit: 1 }), [failed('a')]), undefined],
    ['over backoffLimit', view(job({ backoffLimit: 1 }, { failed: 1 }), [failed('a')]), 'Failed BackoffLimitExceeded'],
    [
      'pods that the status already counts are not counted again',
      view(job({ backoffLimit: 0 }), [failed('a', { isCounted: true })]),
      undefined,
    ],
    [
      'OnFailure: container restarts count toward backoffLimit',
      view(job({ backoffLimit: 2, template: { spec: { containers: [], restartPolicy: 'OnFailure' } } }), [
        pod('a', { restarts: 2 }),
      ]),
      'Failed BackoffLimitExceeded',
    ],
    ['the deadline has passed', view(job({ activeDeadlineSeconds: 100 })), 'Failed DeadlineExceeded'],
    ['the deadline has not passed', view(job({ activeDeadlineSeconds: 101 })), undefined],
    ['an Ignore rule matches', view(job({ ...policy, backoffLimit: 0 }), [failed('a')]), undefined],
    ['a FailJob rule matches', view(job(policy), [failed('a', { code: 42 })]), 'Failed PodFailurePolicy'],
    [
      'an existing FailureTarget condition is final',
      view(job({}, { conditions: [{ type: 'FailureTarget', status: 'True', reason: 'Why', message: 'm' }] })),
      'Failed Why',
    ],
    [
      'all indexes ended, one of them failed',
      view(job(perIndex), [failed('a', { index: 0 }), done('b', { index: 1 }), done('c', { index: 2 })]),
      'Failed FailedIndexes',
    ],
    [
      'a FailIndex rule fails the index before backoffLimitPerIndex is reached',
      view(job({ ...perIndex, ...policy, backoffLimitPerIndex: 9, maxFailedIndexes: 0 }), [
        failed('a', { index: 0, code: 5 }),
      ]),
      'Failed MaxFailedIndexesExceeded',
    ],
    [
      'success policy met',
      view(job({ ...indexed, successPolicy }), [done('c', { index: 2 })]),
      'Complete SuccessPolicy',
    ],
    ['index not in successPolicy', view(job({ ...indexed, successPolicy }), [done('b', { index: 1 })]), undefined],
  ];
  for (const [name, of, expected] of cases) {
    const verdict = verdictOf(of);
    test.equal(verdict && `${verdict.outcome} ${verdict.reason}`, expected, name);
  }
  test.equal(
    verdictOf(view(job(policy), [failed('a', { code: 42 })]))?.message,
    'Container c for pod n/a failed with exit code 42 matching FailJob rule at index 2',
  );
  test.end();
});

void t.test('isComplete waits for running pods', (test) => {
  test.notOk(isComplete(view(job(), []), 0));
  test.ok(isComplete(view(job(), [done('a')]), 0));
  test.notOk(isComplete(view(job({ completions: undefined }), [done('a'), pod('b')]), 1));
  test.ok(isComplete(view(job({ completions: undefined }), [done('a')]), 0));
  test.end();
});

void t.test('an ended pod is counted once, even if the controller dies at any step', (test) => {
  const of = job({ completions: 3 });
  const seen = view(of, [done('a'), failed('b'), pod('c')]);
  const { status, release } = accountFor(seen, undefined, countsOf(seen), of.status ?? {}, now);
  test.hasStrict(status, {
    active: 1,
    succeeded: 0,
    failed: 0,
    uncountedTerminatedPods: { succeeded: ['a'], failed: ['b'] },
  });
  test.strictSame(
    release.map(({ metadata }) => metadata?.name),
    ['a', 'b'],
  );
  // the controller died after the first status write: both pods are listed there, but still have their finalizer
  const again = view({ ...of, status }, [done('a'), failed('b'), pod('c')]);
  test.strictSame([again.succeeded, again.failed], [1, 1]);
  test.strictSame(accountFor(again, undefined, countsOf(again), status, now).status, status);
  // the controller died after it removed the finalizer of one pod
  const counted = countReleased(status, new Set(['b', 'c']));
  test.hasStrict(counted, { succeeded: 1, failed: 0, uncountedTerminatedPods: { failed: ['b'] } });
  const last = view({ ...of, status: counted }, [done('a', { isCounted: true }), failed('b'), pod('c')]);
  test.strictSame([last.succeeded, last.failed], [1, 1]);
  test.end();
});

void t.test('finishedStatus waits while any pod is uncounted or still terminating', (test) => {
  const verdict = { outcome: 'Complete', reason: 'CompletionsReached', message: 'm' } as const;
  test.equal(finishedStatus({ terminating: 1 }, verdict, now), undefined);
  test.equal(finishedStatus({ uncountedTerminatedPods: { failed: ['a'] } }, verdict, now), undefined);
  test.match(finishedStatus({ terminating: 0 }, verdict, now), {
    completionTime: now,
    conditions: [{ type: /^Complete$/, status: /^True$/, reason: /^CompletionsReached$/ }],
  });
  test.end();
});

void t.test('suspensionOf clears startTime on suspend and resets it on resume', (test) => {
  const suspended = suspensionOf(view(job({ suspend: true })), now);
  test.equal(suspended?.event, 'Suspended');
  test.equal(suspended?.status.startTime, undefined);
  test.equal(suspensionOf(view(job({ suspend: true }, suspended?.status)), now), undefined);
  const resumed = suspensionOf(view(job({}, suspended?.status)), now);
  test.match(resumed, { event: 'Resumed', status: { startTime: now, conditions: [{ status: /^False$/ }] } });
  test.equal(suspensionOf(view(job()), now), undefined);
  test.end();
});

void t.test('only failures after the last success add to the backoff', (test) => {
  const cases: [string, Pod[], Pod[], number][] = [
    ['no pod has ended', [], [], 2],
    ['another failure', [], [failed('a')], 3],
    ['a success', [done('a')], [], 0],
    ['a failure before the success', [done('a')], [failed('b', { endedAgo: 5 })], 0],
    ['a failure after the success', [done('a', { endedAgo: 5 })], [failed('b')], 1],
  ];
  for (const [name, succeeded, failures, expected] of cases)
    test.equal(nextBackoff({ failures: 2, lastFailureMs: 1 }, succeeded, failures).failures, expected, name);
  test.equal(backoffRemainingMs({ failures: 20, lastFailureMs: nowMs }, nowMs), 600_000);
  test.end();
});

void t.test('jobPod sets the failure count, and puts the completion index wherever it is needed', (test) => {
  const of = job({ backoffLimitPerIndex: 3, template: { spec: { containers: [{ name: 'c' }] } } });
  const made = jobPod(of, { index: 7, replaces: failed('a', { index: 7, failures: 1 }) });
  test.match(made, {
    metadata: {
      generateName: 'j-7-',
      labels: { [indexAnnotation]: '7' },
      annotations: { [indexAnnotation]: '7', [failureCountAnnotation]: '2' },
      finalizers: [trackingFinalizer],
    },
    spec: { hostname: 'j-7', containers: [{ env: [{ name: /^JOB_COMPLETION_INDEX$/ }] }] },
  });
  test.end();
});

void t.test('a lower parallelism deletes the pod that has worked for the shortest time', async (test) => {
  const pods = [500, 300, 400].map((seconds, index) => ({
    ...pod(`p${index}`, { index }),
    status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True', lastTransitionTime: ago(seconds) }] },
  }));
  for (const completionMode of ['NonIndexed', 'Indexed'] as const) {
    const plan = planPods(view(job({ completionMode, completions: 3, parallelism: 2 }), pods));
    test.strictSame(plan, { action: 'delete', pods: [pods[1]] }, completionMode);
  }
});
