import { podCertificateRequests } from '../../../client/resources.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { deleteByUid } from '../delete-exactly.ts';
import { periodicController } from '../periodic.ts';

const periodMs = 5 * 60_000;
/** Kubelets fetch their certificate long before a request is this old. */
const ageMsMax = 15 * 60_000;

/** Deletes old PodCertificateRequests, regardless of their outcome. */
export function podCertificateCleanerController(context: ControllerContext): Controller {
  const { client, clock, informers } = context;
  const requests = informers.informer(podCertificateRequests, { mayBeUnknown: true }).lister;
  return periodicController(context, periodMs, async () => {
    for (const request of requests.list()) {
      const age = clock.nowMs() - Date.parse(request.metadata?.creationTimestamp ?? '');
      if (age >= ageMsMax) await deleteByUid(client.resource(podCertificateRequests), request);
    }
  });
}
