import { memoizedByObject } from '../../../base/memoized.ts';
import { messageOf } from '../../../base/message-of.ts';
import type {
  MutatingWebhook,
  MutatingWebhookConfiguration,
  ValidatingWebhook,
  ValidatingWebhookConfiguration,
} from '../../../api/types/admissionregistration-v1.ts';
import { environmentOf } from '../../../api/cel/admission-environment.ts';
import { newForbidden, newInternalError } from '../../../api/meta/status.ts';
import { groupResourceOf } from '../../registry/resource-names.ts';
import type { KubeObject } from '../../../api/meta/kube-object.ts';
import type { ObjectStore } from '../../objects/object-store.ts';
import { Activation, type Authorization, type Subject } from '../evaluation.ts';
import { compileConditions, conditionsHold, type CompiledConditions } from '../match-conditions.ts';
import { matchRules, selectorsMatch } from '../matching.ts';
import type { RequestVersions } from '../request-versions.ts';

export type Webhook = MutatingWebhook | ValidatingWebhook;

/** A webhook, with the name of the webhook configuration that defines it. */
export interface Hook<W extends Webhook> {
  readonly webhook: W;
  readonly configuration: string;
  /** unique among all webhooks */
  readonly key: string;
  /** the position among all mutating, or all validating, webhooks */
  readonly index: number;
}

const group = 'admissionregistration.k8s.io';

type Configuration<W extends Webhook> = KubeObject & { webhooks?: W[] };

/** Returns all webhooks, sorted by configuration and then by their position within it. */
export const webhooksOf = async <W extends Webhook>(
  resource: 'mutatingwebhookconfigurations' | 'validatingwebhookconfigurations',
  store: ObjectStore,
): Promise<Hook<W>[]> => {
  const configurations = (await store.list(group, resource)) as readonly (
    | MutatingWebhookConfiguration
    | ValidatingWebhookConfiguration
  )[] as readonly Configuration<W>[];
  const hooks: Hook<W>[] = [];
  for (const { metadata, webhooks = [] } of configurations) {
    const configuration = metadata?.name ?? '';
    for (const webhook of webhooks) {
      const key = `${configuration}/${webhook.name}`;
      hooks.push({ webhook, configuration, key, index: hooks.length });
    }
  }
  return hooks;
};

const conditionEnvironment = environmentOf({ params: false, authorizer: true });
const conditionsOf = memoizedByObject((webhook: Webhook): CompiledConditions =>
  compileConditions(webhook.matchConditions, conditionEnvironment),
);

const conditionsMatch = async (webhook: Webhook, subject: Subject, authorization: Authorization): Promise<boolean> => {
  if (!webhook.matchConditions?.length) return true;
  const conditions = conditionsOf(webhook);
  const match = await authorization.settle(() => conditionsHold(conditions, new Activation(subject).variable));
  if (!('error' in match)) return match.matches;
  if (webhook.failurePolicy === 'Ignore') return false;
  throw newForbidden(groupResourceOf(subject.request.entry), subject.request.name, match.error);
};

/**
 * If the webhook matches the request, returns the request in the API version that the webhook expects; otherwise
 * undefined. May throw a StatusError, for example if a match condition cannot be evaluated.
 */
export const shouldCall = async (
  webhook: Webhook,
  versions: RequestVersions,
  store: ObjectStore,
  authorization: Authorization,
): Promise<Subject | undefined> => {
  const { request } = versions;
  const shown = matchRules(webhook.rules ?? [], webhook.matchPolicy, request);
  if (shown === undefined) return undefined;
  if (!(await selectorsMatch(webhook, request, store))) return undefined;
  // A failed conversion is not a failure of this webhook, so its failurePolicy does not apply.
  const subject = await versions.subject(shown, undefined, authorization).catch((error: unknown) => {
    throw newInternalError(messageOf(error));
  });
  return (await conditionsMatch(webhook, subject, authorization)) ? subject : undefined;
};
