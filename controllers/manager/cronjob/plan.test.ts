import t from 'tap';
import type { CronJob, CronJobSpec, CronJobStatus, Job } from '../../../api/types/batch-v1.ts';
import { observedStatus, planStart, scheduledJob, surplusHistory } from './plan.ts';

const nowMs = Date.parse('2026-01-02T10:30:30Z');

const cronJob = (spec: Partial<CronJobSpec> = {}, status: CronJobStatus = {}): CronJob => ({
  metadata: { name: 'c', namespace: 'n', uid: 'c', creationTimestamp: '2026-01-02T10:00:00Z' },
  spec: { schedule: '0 * * * *', jobTemplate: {}, concurrencyPolicy: 'Allow', ...spec },
  status,
});

const job = (name: string, ending?: string, minute = 0): Job => {
  const time = `2026-01-02T09:${String(minute).padStart(2, '0')}:00Z`;
  return {
    metadata: { name, uid: name },
    status: {
      startTime: time,
      completionTime: ending === 'Complete' ? time : undefined,
      conditions: ending === undefined ? [] : [{ type: ending, status: 'True' }],
    },
  };
};

void t.test('planStart starts a Job for the most recent scheduled time, unless it is past the deadline', (test) => {
  const running = { active: [{ name: 'x', uid: 'x' }] };
  const cases: [string, CronJob, due: string | undefined, waitSeconds: number | undefined, reason?: string][] = [
    ['not due yet', cronJob(), undefined, 1770],
    ['due', cronJob({ schedule: '30 * * * *' }), '10:30:00', 3570],
    [
      'started already',
      cronJob({ schedule: '30 * * * *' }, { lastScheduleTime: '2026-01-02T10:30:00Z' }),
      undefined,
      3570,
    ],
    ['several missed runs: only the last starts', cronJob({ schedule: '*/10 * * * *' }), '10:30:00', 570],
    ['beyond the deadline', cronJob({ schedule: '15 * * * *', startingDeadlineSeconds: 60 }), undefined, 2670],
    ['within the deadline', cronJob({ schedule: '15 * * * *', startingDeadlineSeconds: 1000 }), '10:15:00', 2670],
    [
      'too many missed runs cause a warning',
      cronJob({ schedule: '* * * * *' }, { lastScheduleTime: '2025-06-02T10:30:00Z' }),
      '10:30:00',
      30,
      'TooManyMissedTimes',
    ],
    ['@every counts from the last start', cronJob({ schedule: '@every 7m' }), '10:28:00', 270],
    [
      'within the deadline of an irregular schedule',
      cronJob(
        { schedule: '0 1,2,8 * * *', startingDeadlineSeconds: 14_400 },
        { lastScheduleTime: '2026-01-01T08:00:00Z' },
      ),
      '08:00:00',
      52_170,
    ],
    ['suspended', cronJob({ schedule: '* * * * *', suspend: true }), undefined, undefined],
    [
      'Forbid',
      cronJob({ schedule: '30 * * * *', concurrencyPolicy: 'Forbid' }, running),
      undefined,
      3570,
      'JobAlreadyActive',
    ],
    ['Replace', cronJob({ schedule: '30 * * * *', concurrencyPolicy: 'Replace' }, running), '10:30:00', 3570],
    ['in its time zone', cronJob({ schedule: '0 16 * * *', timeZone: 'Asia/Kolkata' }), '10:30:00', 86370],
    ['no such zone', cronJob({ timeZone: 'Mars/Base' }), undefined, undefined, 'UnknownTimeZone'],
    ['an invalid schedule', cronJob({ schedule: 'soon' }), undefined, undefined, 'UnparseableSchedule'],
    ['never due', cronJob({ schedule: '0 0 31 2 *' }), undefined, undefined, 'InvalidSchedule'],
    ['30 February', cronJob({ schedule: '0 0 30 2 *' }), undefined, undefined, 'InvalidSchedule'],
    [
      'the 31st of months that have only 30 days',
      cronJob({ schedule: '0 0 31 4,6,9,11 *' }),
      undefined,
      undefined,
      'InvalidSchedule',
    ],
    ['never due and suspended', cronJob({ schedule: '0 0 30 2 *', suspend: true }), undefined, undefined],
  ];
  for (const [name, of, due, waitSeconds, reason] of cases) {
    const plan = planStart(of, of.status ?? {}, nowMs, 'UTC');
    test.equal(plan.dueMs && new Date(plan.dueMs).toISOString().slice(11, 19), due, name);
    test.equal(plan.waitMs, waitSeconds === undefined ? undefined : waitSeconds * 1000 + 100, `${name}: next check`);
    test.equal(plan.notes[0]?.reason, reason, `${name}: ${reason ?? 'no event'}`);
  }
  test.end();
});

void t.test('observedStatus drops finished and deleted Jobs, and records the last success', (test) => {
  const active = ['ended', 'gone', 'new', 'runs'].map((name) => ({ name, uid: name }));
  const jobs = [job('ended', 'Complete', 5), job('runs'), job('stranger'), job('older', 'Complete', 1)];
  const { status, notes } = observedStatus(cronJob({}, { active }), jobs, (uid) => uid === 'gone');
  test.strictSame(
    status.active?.map(({ name }) => name),
    ['new', 'runs'],
  );
  test.equal(status.lastSuccessfulTime, '2026-01-02T09:05:00Z');
  test.strictSame(
    notes.map(({ reason }) => reason),
    ['SawCompletedJob', 'MissingJob', 'UnexpectedJob'],
  );
  test.end();
});

void t.test('surplusHistory returns the oldest successful and failed Jobs beyond the limits', (test) => {
  const jobs = [
    job('s3', 'Complete', 3),
    job('s1', 'Complete', 1),
    job('s2', 'Complete', 2),
    job('f1', 'Failed'),
    job('r'),
  ];
  const names = (spec: Partial<CronJobSpec>) =>
    surplusHistory(cronJob(spec), jobs).map(({ metadata }) => metadata?.name);
  test.strictSame(names({ successfulJobsHistoryLimit: 1, failedJobsHistoryLimit: 1 }), ['s1', 's2']);
  test.strictSame(names({ successfulJobsHistoryLimit: 3, failedJobsHistoryLimit: 0 }), ['f1']);
  test.strictSame(names({}), []);
  test.end();
});

void t.test('scheduledJob names the Job after its scheduled time, and respects the time zone', (test) => {
  const made = scheduledJob(cronJob({ timeZone: 'Asia/Kolkata' }), Date.parse('2026-01-02T10:30:00Z'), 'UTC');
  test.hasStrict(made.metadata, {
    name: 'c-29455830',
    annotations: { 'batch.kubernetes.io/cronjob-scheduled-timestamp': '2026-01-02T16:00:00+05:30' },
    ownerReferences: [{ kind: 'CronJob', uid: 'c' }],
  });
  test.end();
});

void t.test('only missed runs within the deadline count toward TooManyMissedTimes', (test) => {
  const status = { lastScheduleTime: '2026-01-01T00:00:00Z' };
  const reasonsWith = (startingDeadlineSeconds: number): string[] => {
    const { notes } = planStart(cronJob({ schedule: '* * * * *', startingDeadlineSeconds }), status, nowMs, 'UTC');
    return notes.map(({ reason }) => reason);
  };
  test.strictSame(reasonsWith(100 * 60), []);
  test.strictSame(reasonsWith(101 * 60), ['TooManyMissedTimes']);
  test.end();
});
