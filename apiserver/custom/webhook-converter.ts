import { normalizeObject } from '../../api/codec/body.ts';
import { messageOf } from '../../base/message-of.ts';
import { randomUUID } from 'node:crypto';
import { isObject } from '../../base/json-object.ts';
import { aggregateText } from '../../api/meta/field-error.ts';
import { validateLabels } from '../../api/meta/labels.ts';
import { validateAnnotations } from '../../api/meta/object-meta.ts';
import { StatusError } from '../../api/meta/status.ts';
import { parseGroupVersion } from '../../api/schema/schema.ts';
import type { ConversionResponse, ConversionReview, WebhookConversion } from '../../api/types/apiextensions-v1.ts';
import { targetOfClientConfig } from '../admission/webhook/target-of-client-config.ts';
import type { Egress } from '../egress/egress.ts';
import { WebhookClient } from '../egress/webhook-client.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { ObjectStore } from '../objects/object-store.ts';
import type { VersionConverter } from './stored-form.ts';

const timeoutMs = 30_000;
const group = 'apiextensions.k8s.io';
const reviewKind = { group, version: 'v1', kind: 'ConversionReview' };
const metadataKind = { group: 'meta.k8s.io', version: 'v1', kind: 'PartialObjectMetadata' };
const knownReviews: readonly string[] = ['v1', 'v1beta1'];

/** `stable.example.com/v1, Kind=CronTab` */
const shownKind = (object: KubeObject): string => `${object.apiVersion ?? ''}, Kind=${object.kind ?? ''}`;

/**
 * Converts a batch of objects with one call of a conversion webhook. The webhook must keep the kind, and in the
 * metadata it may change only labels and annotations.
 */
export class WebhookConverter implements VersionConverter {
  readonly #webhook: WebhookConversion;
  readonly #store: ObjectStore;
  readonly #egress: Egress;
  readonly #client: WebhookClient;

  constructor(webhook: WebhookConversion, store: ObjectStore, egress: Egress) {
    this.#webhook = webhook;
    this.#store = store;
    this.#egress = egress;
    this.#client = new WebhookClient(egress);
  }

  async convert(objects: KubeObject[], apiVersion: string): Promise<KubeObject[]> {
    const [first] = objects;
    if (first === undefined) return [];
    const refuse = (why: string): StatusError =>
      new StatusError(500, '', `conversion webhook for ${shownKind(first)} ${why}`);
    const converted = await this.#ask(objects, apiVersion).catch((error: unknown) => {
      throw refuse(`failed: ${messageOf(error)}`);
    });
    if (converted.length !== objects.length) {
      throw refuse(`returned ${converted.length} objects, expected ${objects.length}`);
    }
    return objects.map((original, i) => {
      try {
        return checked(original, converted[i], apiVersion);
      } catch (error) {
        throw refuse(`returned invalid object at index ${i}: ${messageOf(error)}`);
      }
    });
  }

  async #ask(objects: readonly KubeObject[], desiredAPIVersion: string): Promise<unknown[]> {
    const version = this.#webhook.conversionReviewVersions.find((name) => knownReviews.includes(name));
    if (version === undefined) throw new Error('no supported conversion review versions');
    const target = await targetOfClientConfig(this.#webhook.clientConfig ?? {}, this.#store, this.#egress);
    const uid = randomUUID();
    const apiVersion = `${group}/${version}`;
    const review = { kind: 'ConversionReview', apiVersion, request: { uid, desiredAPIVersion, objects } };
    const answer = await this.#client.ask(target, review, timeoutMs);
    if (!isObject(answer)) throw new Error('no response provided');
    const { kind } = answer;
    if (version === 'v1' && (kind !== 'ConversionReview' || answer['apiVersion'] !== apiVersion)) {
      const found = parseGroupVersion(typeof answer['apiVersion'] === 'string' ? answer['apiVersion'] : '');
      const got = `${found.group}/${found.version}, Kind=${typeof kind === 'string' ? kind : ''}`;
      throw new Error(`expected webhook response of ${apiVersion}, Kind=ConversionReview, got ${got}`);
    }
    const { response } = normalizeObject({ response: answer['response'] }, reviewKind) as ConversionReview;
    if (response === undefined) throw new Error('no response provided');
    return objectsOf(response, version === 'v1' ? uid : undefined);
  }
}

function objectsOf(response: ConversionResponse, uid: string | undefined): unknown[] {
  if (uid !== undefined && response.uid !== uid) {
    throw new Error(`expected response.uid=${JSON.stringify(uid)}, got ${JSON.stringify(response.uid)}`);
  }
  const { status = '', message } = response.result;
  if (status !== 'Success') throw new Error(message || `response.result.status was '${status}', not 'Success'`);
  return response.convertedObjects ?? [];
}

/**
 * Returns the converted object with its original metadata restored. Only labels and annotations come from the webhook.
 * Throws if the webhook's object is invalid.
 */
function checked(original: KubeObject, converted: unknown, apiVersion: string): KubeObject {
  if (!isObject(converted)) throw new Error('invalid type, expected an object');
  const object: KubeObject = converted;
  if (object.apiVersion !== apiVersion) {
    throw new Error(`invalid groupVersion (expected ${apiVersion}, received ${object.apiVersion ?? ''})`);
  }
  if (object.kind !== original.kind) {
    throw new Error(`invalid kind (expected ${original.kind ?? ''}, received ${object.kind ?? ''})`);
  }
  if (!isObject(converted['metadata'])) throw new Error('missing metadata in converted object');
  const { metadata = {} } = object;
  const before = original.metadata ?? {};
  for (const [field, shown] of [
    ['name', 'name'],
    ['namespace', 'namespace'],
    ['uid', 'UID'],
  ] as const) {
    const expected = before[field] ?? '';
    const found = metadata[field] ?? '';
    if (expected !== found) throw new Error(`must have the same ${shown}: ${expected} != ${found}`);
  }
  const changeable = { labels: metadata.labels, annotations: metadata.annotations };
  const { labels, annotations } =
    (normalizeObject({ metadata: changeable }, metadataKind) as KubeObject).metadata ?? {};
  const errors = [
    ...validateLabels(labels, 'metadata.labels'),
    ...validateAnnotations(annotations, 'metadata.annotation'),
  ];
  if (errors.length > 0) throw new Error(aggregateText(errors));
  const { labels: _, annotations: __, ...kept } = before;
  return { ...object, metadata: { ...kept, ...(labels && { labels }), ...(annotations && { annotations }) } };
}
