import type { ValidatingWebhook } from '../../../api/types/admissionregistration-v1.ts';
import type { Authorizer } from '../../authorization/authorizer.ts';
import type { AdmissionPlugin } from '../../objects/admission-plugin.ts';
import { Authorization, type Subject } from '../evaluation.ts';
import type { HookSource } from '../manifests/with-manifests.ts';
import { RequestVersions } from '../request-versions.ts';
import { shouldCall, webhooksOf, type Hook } from './webhook-hooks.ts';
import { invokeWebhook, type WebhookServices } from './webhook-invocation.ts';

const prefix = 'failed-open.validating.webhook.admission.k8s.io/round_0_index_';

/** Calls all matching validating webhooks at the same time. The request is refused if any of them denies it. */
export const validatingAdmissionWebhook = (
  services: WebhookServices,
  hooksOf: HookSource,
  authorizer: Authorizer,
): AdmissionPlugin => ({
  name: 'ValidatingAdmissionWebhook',
  seesConnections: true,
  async validate(request) {
    const store = hooksOf(request);
    if (store === undefined) return;
    const hooks = await webhooksOf<ValidatingWebhook>('validatingwebhookconfigurations', store);
    if (hooks.length === 0) return;
    const authorization = new Authorization(authorizer, request.user);
    const versions = new RequestVersions(request);
    const calls: { hook: Hook<ValidatingWebhook>; subject: Subject }[] = [];
    for (const hook of hooks) {
      const subject = await shouldCall(hook.webhook, versions, store, authorization);
      if (subject !== undefined) calls.push({ hook, subject });
    }
    const outcomes = await Promise.allSettled(
      calls.map(async ({ hook, subject }, index) => {
        const patch = await invokeWebhook(hook.webhook, subject, services, 'validating');
        if (patch === undefined) request.annotate?.(`${prefix}${index}`, hook.webhook.name);
      }),
    );
    const refused = outcomes.find((outcome) => outcome.status === 'rejected');
    if (refused !== undefined) throw refused.reason;
  },
});
