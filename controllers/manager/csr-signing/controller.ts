import { machineTimeMs, rfc3339 } from '../../../base/clock.ts';
import { certificateSigningRequests } from '../../../client/resources.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { idleController } from '../idle-controller.ts';
import { reconciler } from '../reconciler.ts';
import { certificateSeconds, needsSigning, signerProblem, withFailure } from './plan.ts';

/** Signs approved CSRs that name a built-in signer. These signers issue client, kubelet and legacy certificates. */
export function csrSigningController(context: ControllerContext): Controller {
  const { clusterSigning: authority, clusterSigningSeconds } = context.settings;
  if (authority === undefined) return idleController;
  const resource = context.client.resource(certificateSigningRequests);
  return reconciler(context, {
    name: 'certificatesigningrequest-signing',
    workers: 5,
    for: certificateSigningRequests,
    only: needsSigning,
    async reconcile(asked) {
      const { signerName, expirationSeconds, usages = [], request } = asked.spec;
      // loaded on demand, because the modules are large
      const { parseCertificateRequest, requestedCertificate } = await import('../certificate-request.ts');
      const { signCertificate } = await import('./sign-certificate.ts');
      const parsed = parseCertificateRequest(request);
      const problem = signerProblem(signerName, requestedCertificate(parsed), usages);
      if (problem !== '') {
        await resource.updateStatus(withFailure(asked, problem, rfc3339(context.clock.nowMs())));
        return;
      }
      const seconds = certificateSeconds(expirationSeconds, clusterSigningSeconds);
      const nowMs = machineTimeMs(context.clock);
      const pem = await signCertificate(authority, { request: parsed, usages, seconds, nowMs });
      const certificate = Buffer.from(pem).toString('base64');
      await resource.updateStatus({ ...asked, status: { ...asked.status, certificate } });
    },
  });
}
