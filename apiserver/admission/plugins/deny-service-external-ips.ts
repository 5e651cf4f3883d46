import type { Service } from '../../../api/types/core-v1.ts';
import { refusal } from '../admission.ts';
import { type AdmissionPlugin } from '../../objects/admission-plugin.ts';

/** Refuses new `externalIPs`, with which a Service could intercept traffic to those addresses (CVE-2020-8554). */
export const denyServiceExternalIps: AdmissionPlugin = {
  name: 'DenyServiceExternalIPs',
  resources: ['services'],
  validate(request) {
    if (request.operation === 'DELETE' || request.subresource !== '') return;
    const now = (request.object as unknown as Service).spec?.externalIPs ?? [];
    const before = new Set((request.old as unknown as Service | undefined)?.spec?.externalIPs);
    if (now.every((address) => before.has(address))) return;
    throw refusal(request, 'Use of external IPs is denied by admission control');
  },
};
