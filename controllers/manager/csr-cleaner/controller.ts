import { X509Certificate } from 'node:crypto';
import type { CertificateSigningRequest } from '../../../api/types/certificates-v1.ts';
import { machineTimeMs, type Clock } from '../../../base/clock.ts';
import { deleteEach } from '../../../client/delete-by-uid.ts';
import { certificateSigningRequests } from '../../../client/resources.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { periodicController } from '../periodic.ts';
import { isOutdated } from './plan.ts';

function hasExpired({ status }: CertificateSigningRequest, clock: Clock): boolean {
  if (!status?.certificate) return false;
  try {
    return Date.parse(new X509Certificate(Buffer.from(status.certificate, 'base64')).validTo) < machineTimeMs(clock);
  } catch {
    // A third-party signer may use a format that we cannot parse. Such a request is deleted by its age alone.
    return false;
  }
}

/** Deletes CertificateSigningRequests that are old, or whose certificate has expired. */
export function csrCleanerController(context: ControllerContext): Controller {
  const { client, clock, informers, settings } = context;
  const requests = informers.informer(certificateSigningRequests).lister;
  return periodicController(context, settings.csrCleanerPeriodMs, (signal) => {
    const outdated = requests
      .list()
      .filter((request) => isOutdated(request, hasExpired(request, clock), clock.nowMs()));
    return deleteEach(client.resource(certificateSigningRequests), outdated, { signal });
  });
}
