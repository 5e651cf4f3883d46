import t from 'tap';
import { validateDeprecation } from '../crd/validate-version.ts';
import { errorText } from '../meta/field-error.ts';
import { completeObject, errorsOfNew, gvkOf, podWith, type Json } from './testing/complete-object.ts';

const ofPod = (spec: Json): string[] => errorsOfNew(gvkOf('Pod'), podWith(spec));
const ofVolume = (source: Json): string[] => ofPod({ volumes: [{ name: 'v', ...source }] });

function ofEvent(fields: Json): string[] {
  const gvk = gvkOf('Event', 'events.k8s.io');
  const required = { reportingController: 'c', reportingInstance: 'i', action: 'a', reason: 'r', type: 'Normal' };
  return errorsOfNew(gvk, completeObject(gvk, { eventTime: '2026-01-01T00:00:00.000000Z', ...required, ...fields }));
}

const ofWarning = (deprecationWarning: string): string[] =>
  validateDeprecation({ name: 'v1', served: true, storage: true, deprecated: true, deprecationWarning }, 'v').map(
    errorText,
  );

const iscsi = { iqn: 'iqn.2001-04.com.example:a', initiatorName: 'iqn.2001-04.com.example:b', lun: 0 };

const limits: [name: string, bytesMax: number, errorsOf: (text: string) => string[]][] = [
  ["an event's note", 1024, (note) => ofEvent({ note })],
  ["an event's reason", 128, (reason) => ofEvent({ reason })],
  ['a deprecation warning', 256, ofWarning],
  ['a Windows user', 104, (runAsUserName) => ofPod({ securityContext: { windowsOptions: { runAsUserName } } })],
  ['an iSCSI portal', 62, (targetPortal) => ofVolume({ iscsi: { ...iscsi, targetPortal } })],
  ['a Quobyte tenant', 64, (tenant) => ofVolume({ quobyte: { registry: 'r:1', volume: 'v', tenant } })],
];
for (const [name, bytesMax, errorsOf] of limits) {
  void t.test(`the length limit of ${name} counts bytes`, async (t) => {
    const longest = 'é'.repeat(bytesMax / 2);
    t.strictSame(errorsOf(longest), []);
    t.equal(errorsOf(`${longest}a`).length, 1);
  });
}

void t.test('the index of an unprintable character counts bytes', async (t) => {
  t.match(ofWarning('é\n').join(), /at index 2$/);
});
