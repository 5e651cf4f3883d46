import t from 'tap';
import type { DeviceTaint } from '../../types/resource-v1.ts';
import type { WriteContext } from '../write-context.ts';
import { deviceTaintRule } from './device-taint-rule.ts';

void t.test('an update of a DeviceTaintRule sets timeAdded if it is missing or the effect changes', (t) => {
  const before = '2026-01-01T00:00:00Z';
  const now = '2026-02-01T00:00:00Z';
  const timeAfter = (taint: Partial<DeviceTaint>): string | undefined => {
    const old = { spec: { taint: { effect: 'None', timeAdded: before } } };
    deviceTaintRule.prepareForUpdate?.({ spec: { taint } }, old, { nowMs: Date.parse(now) } as WriteContext);
    return taint.timeAdded;
  };
  t.equal(timeAfter({ effect: 'None', timeAdded: before }), before);
  t.equal(timeAfter({ effect: 'NoExecute', timeAdded: before }), now);
  t.equal(timeAfter({ effect: 'NoExecute' }), now);
  t.equal(timeAfter({ effect: 'None' }), now);
  t.end();
});
