import { messageOf } from '../../../base/message-of.ts';
import { newBadRequest, newInternalError, StatusError } from '../../../api/meta/status.ts';
import type { Status } from '../../../api/types/meta-v1.ts';
import type { Clock } from '../../../base/clock.ts';
import type { Egress } from '../../egress/egress.ts';
import type { WebhookClient } from '../../egress/webhook-client.ts';
import { WebhookCallFailure } from '../../egress/webhook-failure.ts';
import type { ObjectStore } from '../../objects/object-store.ts';
import type { Subject } from '../evaluation.ts';
import { checkResponseTypes, operationsOf, readReview, reviewOf, type ReviewAnswer } from './admission-review.ts';
import type { Webhook } from './webhook-hooks.ts';
import type { WebhookMetrics } from './webhook-metrics.ts';
import { targetOfClientConfig } from './target-of-client-config.ts';

const secondsDefault = 10;

/** The dependencies that a webhook call needs. */
export interface WebhookServices {
  readonly store: ObjectStore;
  readonly egress: Egress;
  readonly client: WebhookClient;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly metrics: WebhookMetrics | undefined;
}

/** A failed webhook call, as opposed to a denial. The webhook's failurePolicy decides whether the request goes on. */
class WebhookFailure extends Error {
  override readonly name = 'WebhookFailure';
  readonly code: number;
  constructor(webhook: string, reason: string, code: number) {
    super(`failed calling webhook ${JSON.stringify(webhook)}: ${reason}`);
    this.code = code;
  }
}

/** Converts a webhook's denial into a valid Status. */
const rejection = (webhook: string, result: Status | undefined): StatusError => {
  const by = `admission webhook ${JSON.stringify(webhook)} denied the request`;
  const why = result?.message || result?.reason;
  const code = Math.max(result?.code ?? 0, 400);
  const message = why ? `${by}: ${why}` : `${by} without explanation`;
  const error = new StatusError(code, result?.reason ?? '', message, result?.details);
  if (result?.status && result.status !== 'Success') error.status.status = result.status;
  return error;
};

const checkDryRun = ({ name, sideEffects }: Webhook): void => {
  if (sideEffects === undefined) throw new WebhookFailure(name, 'Webhook SideEffects is nil', 400);
  if (sideEffects !== 'None' && sideEffects !== 'NoneOnDryRun') {
    throw newBadRequest(`admission webhook ${JSON.stringify(name)} does not support dry run`);
  }
};

const ask = async (
  webhook: Webhook,
  subject: Subject,
  { store, egress, client }: WebhookServices,
  mutating: boolean,
): Promise<ReviewAnswer> => {
  const { name, clientConfig, timeoutSeconds = secondsDefault } = webhook;
  if (subject.request.dryRun) checkDryRun(webhook);
  const failed = (what: string, error: unknown, code: number): WebhookFailure =>
    new WebhookFailure(name, `${what}: ${messageOf(error)}`, code);
  let answer: unknown;
  let review;
  try {
    review = reviewOf(subject, webhook.admissionReviewVersions);
  } catch (error) {
    throw failed('could not create admission objects', error, 400);
  }
  try {
    const target = await targetOfClientConfig(clientConfig, store, egress);
    answer = await client.ask(target, review.body, timeoutSeconds * 1000);
    checkResponseTypes(answer);
  } catch (error) {
    const code = error instanceof WebhookCallFailure && error.code !== 0 ? error.code : 503;
    throw failed('failed to call webhook', error, code);
  }
  try {
    return readReview(review, answer, mutating);
  } catch (error) {
    throw failed('received invalid webhook response', error, 503);
  }
};

const patchOf = (webhook: string, answer: ReviewAnswer): readonly unknown[] => {
  try {
    return operationsOf(answer);
  } catch (error) {
    throw new WebhookFailure(webhook, `received undecodable patch in webhook response: ${messageOf(error)}`, 503);
  }
};

/**
 * Calls a webhook, and returns the operations of its patch; undefined if the call failed and failurePolicy is `Ignore`.
 * Throws a StatusError if the request must not continue.
 */
export const invokeWebhook = async (
  webhook: Webhook,
  subject: Subject,
  services: WebhookServices,
  type: 'admit' | 'validating',
): Promise<readonly unknown[] | undefined> => {
  const { metrics, clock } = services;
  const { name } = webhook;
  const { request } = subject;
  const { operation } = request;
  const startedMs = clock.monotonicMs();
  const observe = (code: number, rejected: boolean): void =>
    metrics?.called({ name, type, operation, code, rejected }, (clock.monotonicMs() - startedMs) / 1000);
  try {
    const answer = await ask(webhook, subject, services, type === 'admit');
    for (const [key, value] of Object.entries(answer.auditAnnotations)) request.annotate?.(`${name}/${key}`, value);
    for (const text of answer.warnings) if (text !== '') request.warn?.(text);
    if (!answer.allowed) throw rejection(name, answer.result);
    // decode the patch last, or failurePolicy `Ignore` would let a broken patch cancel a denial
    const patch = patchOf(name, answer);
    observe(200, false);
    return patch;
  } catch (error) {
    if (error instanceof WebhookFailure) {
      const ignored = webhook.failurePolicy === 'Ignore';
      observe(error.code, !ignored);
      if (ignored) {
        metrics?.failedOpen(name, type);
        return undefined;
      }
      metrics?.rejected({ name, type, operation }, 'calling_webhook_error', error.code);
      throw newInternalError(error.message);
    }
    if (error instanceof StatusError) {
      const { code = 0 } = error.status;
      observe(code, true);
      metrics?.rejected({ name, type, operation }, 'no_error', code);
    }
    throw error;
  }
};
