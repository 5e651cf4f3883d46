import { aggregateMessages, errorText, notSupported } from '../../../api/meta/field-error.ts';
import { containersOf } from '../../../api/pods/containers.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { refusal } from '../admission.ts';
import { type AdmissionPlugin, type AdmissionRequest } from '../../objects/admission-plugin.ts';

const containersIn = (pod: unknown) => containersOf((pod as Pod).spec ?? { containers: [] }, 'spec');

function appliesTo(request: AdmissionRequest): boolean {
  if (request.subresource !== '' || request.operation === 'DELETE') return false;
  if (request.operation !== 'UPDATE') return true;
  const before = new Set(containersIn(request.old).map(([{ image }]) => image));
  return containersIn(request.object).some(([{ image }]) => !before.has(image));
}

/** Forces image pulls, so that a pod cannot use a cached image that it has no permission to pull. */
export const alwaysPullImages: AdmissionPlugin = {
  name: 'AlwaysPullImages',
  resources: ['pods'],
  mutate(request) {
    if (!appliesTo(request)) return;
    const pod = request.object as unknown as Pod;
    for (const [container] of containersIn(pod)) container.imagePullPolicy = 'Always';
    for (const { image } of pod.spec?.volumes ?? []) if (image) image.pullPolicy = 'Always';
  },
  validate(request) {
    if (!appliesTo(request)) return;
    const pod = request.object as unknown as Pod;
    const policies = [
      ...containersIn(pod).map(([{ imagePullPolicy }, path]) => [`${path}.imagePullPolicy`, imagePullPolicy] as const),
      ...(pod.spec?.volumes ?? []).flatMap(({ image }, i) =>
        image ? [[`spec.volumes[${i}].image.pullPolicy`, image.pullPolicy] as const] : [],
      ),
    ];
    const bad = policies.filter(([, policy]) => policy !== 'Always');
    const texts = bad.map(([path, policy]) =>
      refusal(request, errorText(notSupported(path, policy ?? '', ['Always']))),
    );
    const first = texts[0];
    if (first === undefined) return;
    if (texts.length === 1) throw first;
    throw refusal(request, aggregateMessages(texts.map(({ message }) => message)));
  },
};
