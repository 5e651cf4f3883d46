import { deleteEach } from '../../../client/delete-by-uid.ts';
import { podCertificateRequests } from '../../../client/resources.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { periodicController } from '../periodic.ts';

const periodMs = 5 * 60_000;
/** Kubelets fetch their certificate long before a request is this old. */
const ageMsMax = 15 * 60_000;

/** Deletes old PodCertificateRequests, regardless of their outcome. */
export function podCertificateCleanerController(context: ControllerContext): Controller {
  const { client, clock, informers } = context;
  const requests = informers.informer(podCertificateRequests, { mayBeUnknown: true }).lister;
  return periodicController(context, periodMs, (signal) => {
    const cutoffMs = clock.nowMs() - ageMsMax;
    const old = requests.list().filter(({ metadata }) => Date.parse(metadata?.creationTimestamp ?? '') <= cutoffMs);
    return deleteEach(client.resource(podCertificateRequests), old, { signal });
  });
}
