import { specEqual } from '../../../api/meta/deep-equal.ts';
import { newInternalError } from '../../../api/meta/status.ts';
import { applyJsonPatch } from '../../../api/patch/json-patch.ts';
import type { MutatingWebhook } from '../../../api/types/admissionregistration-v1.ts';
import type { Authorizer } from '../../authorization/authorizer.ts';
import type { KubeObject } from '../../../api/meta/kube-object.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../../objects/admission-plugin.ts';
import { checkedObject } from '../checked-object.ts';
import { Authorization, type Subject } from '../evaluation.ts';
import type { HookSource } from '../manifests/with-manifests.ts';
import { RequestVersions } from '../request-versions.ts';
import { shouldCall, webhooksOf, type Hook } from './webhook-hooks.ts';
import { invokeWebhook, type WebhookServices } from './webhook-invocation.ts';

const pluginName = 'MutatingAdmissionWebhook';

/** Applies the patch to the object; returns true if that changed anything. */
const applyPatch = async (
  versions: RequestVersions,
  { shown, object: current }: Subject,
  webhook: string,
  patch: readonly unknown[],
): Promise<boolean> => {
  if (patch.length === 0) return false;
  if (current === undefined) {
    const why = 'attempted to modify the object, which is not supported for this operation';
    throw newInternalError(`admission webhook ${JSON.stringify(webhook)} ${why}`);
  }
  const patched = applyJsonPatch(current, patch, newInternalError) as KubeObject;
  const next = checkedObject(patched, current, 'Ignore', newInternalError);
  const before = { ...current }; // `current` may be the request's object, which the next line overwrites
  await versions.replace(shown, next);
  return !specEqual(before, next);
};

const auditPrefix = 'mutation.webhook.admission.k8s.io/';
const failedOpenPrefix = 'failed-open.mutation.webhook.admission.k8s.io/';

const annotate = (
  request: AdmissionRequest,
  hook: Hook<MutatingWebhook>,
  mutated: boolean,
  failedOpen: boolean,
): void => {
  const at = `round_${request.reinvocation?.round ?? 0}_index_${hook.index}`;
  const auditEntry = { configuration: hook.configuration, webhook: hook.webhook.name, mutated };
  request.annotate?.(`${auditPrefix}${at}`, JSON.stringify(auditEntry));
  if (failedOpen) request.annotate?.(`${failedOpenPrefix}${at}`, hook.webhook.name);
};

/** Calls mutating webhooks one after another. Each sees the changes of the previous ones. */
export const mutatingAdmissionWebhook = (
  services: WebhookServices,
  hooksOf: HookSource,
  authorizer: Authorizer,
): AdmissionPlugin => ({
  name: pluginName,
  seesConnections: true,
  async mutate(request) {
    const store = hooksOf(request);
    if (store === undefined) return;
    const hooks = await webhooksOf<MutatingWebhook>('mutatingwebhookconfigurations', store);
    if (hooks.length === 0) return;
    const versions = new RequestVersions(request);
    const { reinvocation } = request;
    reinvocation?.begins(pluginName, request.object);
    for (const hook of hooks) {
      const { webhook } = hook;
      const subject = await shouldCall(webhook, versions, store, new Authorization(authorizer, request.user));
      const key = `${pluginName}/${hook.key}`;
      if (subject === undefined || reinvocation?.skips(key)) continue;
      const patch = await invokeWebhook(webhook, subject, services, 'admit');
      const changed = patch !== undefined && (await applyPatch(versions, subject, webhook.name, patch));
      annotate(request, hook, changed, patch === undefined);
      if (changed) reinvocation?.changed(pluginName);
      if (webhook.reinvocationPolicy === 'IfNeeded') reinvocation?.mayRunAgain(pluginName, key);
    }
    reinvocation?.ends(pluginName, request.object);
  },
});
