import t from 'tap';
import type { Pod, Service } from '../../api/types/core-v1.ts';
import { TriggerTimes, withTriggerTime } from './trigger-times.ts';

const at = (minute: number): string => `2026-01-01T00:0${minute}:00Z`;
const service: Service = { metadata: { namespace: 'n', name: 's', creationTimestamp: at(1) } };
const pod = (name: string, minute: number): Pod => ({
  metadata: { name },
  status: { conditions: [{ type: 'Ready', status: 'True', lastTransitionTime: at(minute) }] },
});

void t.test('TriggerTimes returns the time of the earliest change since the last call', (t) => {
  const times = new TriggerTimes();
  t.equal(times.next(service, [pod('a', 2)]), at(1), 'a new Service');
  t.equal(times.next(service, [pod('a', 2)]), undefined, 'no change');
  t.equal(times.next(service, [pod('a', 5), pod('b', 4), pod('c', 6)]), at(4));
  t.equal(times.next(service, [pod('a', 5)]), undefined, 'removed pods give no trigger time');
  times.forget('n/s');
  t.equal(times.next(service, []), at(1));
  t.end();
});

void t.test('withTriggerTime replaces the annotation, or removes it', (t) => {
  const object = { metadata: { annotations: { a: 'b', 'endpoints.kubernetes.io/last-change-trigger-time': at(1) } } };
  t.strictSame(withTriggerTime(object, at(2)).metadata.annotations, {
    a: 'b',
    'endpoints.kubernetes.io/last-change-trigger-time': at(2),
  });
  t.strictSame(withTriggerTime(object, undefined).metadata.annotations, { a: 'b' });
  t.end();
});
