import t from 'tap';
import type { Pod } from '../../../api/types/core-v1.ts';
import { systemClock } from '../../../base/clock.ts';
import { silentLog } from '../../../base/log.ts';
import { defaultSettings } from '../configuration/fields.ts';
import type { KubeletSettings } from '../configuration/fields.ts';
import { isShutdownSignal } from './logind.ts';
import { NodeShutdown } from './node-shutdown.ts';
import { planShutdown, shutdownMs } from './plan-shutdown.ts';

const pod = (name: string, priority?: number): Pod => ({ metadata: { name }, spec: { containers: [], priority } });
const settings = (more: Partial<KubeletSettings>): KubeletSettings => ({ ...defaultSettings, ...more });
const twoPeriods = settings({ shutdownGracePeriod: 30_000, shutdownGracePeriodCriticalPods: 10_000 });
const dns = pod('dns', 2_000_000_000);

void t.test('planShutdown gives critical pods the last part of the grace period', (t) => {
  const told = planShutdown([dns, pod('web'), pod('low', -5)], twoPeriods).map(
    ({ pods, graceMs }) => `${graceMs}: ${pods.map(({ metadata }) => metadata?.name).join()}`,
  );
  t.strictSame(told, ['20000: web,low', '10000: dns']);
  t.equal(shutdownMs(twoPeriods), 30_000);
  t.equal(shutdownMs(defaultSettings), 0, 'graceful shutdown is off by default');
  const graces = [
    { priority: 100, shutdownGracePeriodSeconds: 5 },
    { priority: 0, shutdownGracePeriodSeconds: 60 },
  ];
  const byPriority = planShutdown(
    [pod('a', 150), pod('b', 99)],
    settings({ shutdownGracePeriodByPodPriority: graces }),
  );
  t.hasStrict(byPriority, [
    { graceMs: 60_000, pods: [{ metadata: { name: 'b' } }] },
    { graceMs: 5000, pods: [{ metadata: { name: 'a' } }] },
  ]);
  t.end();
});

void t.test('NodeShutdown stops pods one priority group at a time, and refuses new pods', async (t) => {
  const ended: string[] = [];
  const shutdown = new NodeShutdown({
    clock: systemClock,
    log: silentLog,
    settings: twoPeriods,
    pods: () => [dns, pod('web')],
    end: ({ metadata }, { reason, graceMs }) => ended.push(`${metadata?.name} ${reason} ${graceMs}`),
    hasEnded: () => true,
    changed: () => {},
  });
  t.equal(shutdown.refusal, undefined);
  await shutdown.begin();
  t.strictSame(ended, ['web Terminated 20000', 'dns Terminated 10000']);
  t.hasStrict(shutdown.refusal, { reason: 'NodeShutdown' });
});

void t.test(
  'if a pod is killed at the end of its grace period, NodeShutdown still waits for its final status',
  async (t) => {
    const stubborn = pod('stubborn');
    let endedAtMs = Infinity;
    const shutdown = new NodeShutdown({
      clock: systemClock,
      log: silentLog,
      settings: settings({ shutdownGracePeriod: 1000 }),
      pods: () => [stubborn],
      end: (_, { graceMs }) => (endedAtMs = systemClock.monotonicMs() + graceMs + 300),
      hasEnded: () => systemClock.monotonicMs() >= endedAtMs,
      changed: () => {},
    });
    await shutdown.begin();
    t.ok(systemClock.monotonicMs() >= endedAtMs);
  },
);

void t.test('isShutdownSignal recognizes logind’s signal', (t) => {
  const signal = (begins: boolean): string =>
    JSON.stringify({ type: 'signal', member: 'PrepareForShutdown', payload: { type: 'b', data: [begins] } });
  t.ok(isShutdownSignal(signal(true)));
  t.notOk(isShutdownSignal(signal(false)), 'this signal reports a cancelled shutdown');
  t.notOk(isShutdownSignal('Monitoring bus message stream.'));
  t.end();
});
