import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import type { Pod } from '../../../api/types/core-v1.ts';
import { systemClock } from '../../../base/clock.ts';
import { silentLog } from '../../../base/log.ts';
import { TestClock } from '../../../base/testing/test-clock.ts';
import { eventually } from '../../../testing/eventually.ts';
import { defaultSettings, type KubeletSettings } from '../configuration/fields.ts';
import { Housekeeping } from '../housekeeping/housekeeping.ts';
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
    isUnmounted: () => true,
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
      isUnmounted: () => systemClock.monotonicMs() >= endedAtMs,
      changed: () => {},
    });
    await shutdown.begin();
    t.ok(systemClock.monotonicMs() >= endedAtMs);
  },
);

/** Starts a node's housekeeping, with shell scripts in place of systemd's programs. They run in `folder`. */
function startWithMocks(t: Test, scripts: { 'systemd-inhibit': string; busctl: string }) {
  const folder = t.testdir();
  const { PATH } = process.env;
  for (const [name, script] of Object.entries(scripts))
    writeFileSync(join(folder, name), `#!/bin/sh\nPATH='${PATH}'\ncd "\${0%/*}"\n${script}`, { mode: 0o755 });
  process.env['PATH'] = folder;
  const warnings: object[] = [];
  const node = new Housekeeping({
    clock: new TestClock(),
    log: { ...silentLog, warn: (fields: object) => warnings.push(fields) },
    settings: twoPeriods,
    history: { start: () => {}, stop: () => {} },
    pods: () => [],
    changed: () => {},
  } as never);
  node.start();
  t.teardown(() => node.stop().finally(() => (process.env['PATH'] = PATH)));
  return { node, folder, warnings };
}

void t.test('the kubelet logs why systemd-inhibit or busctl has failed', async (t) => {
  const fails = 'echo Access denied >&2; exit 1';
  const { warnings } = startWithMocks(t, { 'systemd-inhibit': fails, busctl: fails });
  await eventually('both are reported', () => warnings.length === 2);
  t.hasStrict(warnings, [{ error: 'Access denied' }, { error: 'Access denied' }]);
});

void t.test('after a cancelled shutdown, the node accepts pods and takes the inhibitor lock again', async (t) => {
  const signal = (begins: boolean): string =>
    JSON.stringify({ type: 'signal', member: 'PrepareForShutdown', payload: { type: 'b', data: [begins] } });
  const { node, folder, warnings } = startWithMocks(t, {
    'systemd-inhibit': '[ -e cancel ] && touch locked-again; exec sleep 600',
    busctl: `echo Monitoring bus message stream.; echo '${signal(true)}'
      until [ -e cancel ]; do sleep 0.02; done
      echo '${signal(false)}'; exec sleep 600`,
  });
  await eventually('the node refuses pods', () => node.refusal !== undefined);
  writeFileSync(join(folder, 'cancel'), '');
  await eventually('the node accepts pods', () => node.refusal === undefined);
  await eventually('it holds the lock', () => existsSync(join(folder, 'locked-again')));
  t.strictSame(warnings, []);
});
