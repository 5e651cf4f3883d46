import { withMarkedIntegers } from '../../../api/meta/large-integer.ts';
import { randomUUID } from 'node:crypto';
import { normalizeObject } from '../../../api/codec/body.ts';
import { isObject } from '../../../base/json-object.ts';
import type { Status } from '../../../api/types/meta-v1.ts';
import type { Subject } from '../evaluation.ts';
import { reviewRequest } from '../review-request.ts';

const group = 'admission.k8s.io';
const versions = ['v1', 'v1beta1'] as const;

export interface Review {
  readonly uid: string;
  readonly version: (typeof versions)[number];
  readonly body: object;
}

export interface ReviewAnswer {
  readonly allowed: boolean;
  readonly result: Status | undefined;
  readonly warnings: readonly string[];
  readonly auditAnnotations: Readonly<Record<string, string>>;
  /** a JSON patch in base64, or '' */
  readonly patch: string;
  readonly patchType: string;
}

/**
 * Creates an AdmissionReview, in the first of the webhook's `accepted` versions that this server supports. v1 and
 * v1beta1 have the same fields.
 */
export const reviewOf = ({ request, shown, object, old }: Subject, accepted: readonly string[]): Review => {
  const version = accepted.map((name) => versions.find((known) => known === name)).find((known) => known !== undefined);
  if (version === undefined) throw new Error('webhook does not accept known AdmissionReview versions (v1, v1beta1)');
  const uid = randomUUID();
  const body = {
    kind: 'AdmissionReview',
    apiVersion: `${group}/${version}`,
    request: {
      uid,
      ...reviewRequest(request, shown),
      object: object ?? null,
      oldObject: old ?? null,
    },
  };
  return { uid, version, body };
};

/** Returns the operations of a response's patch. Throws if it is not a JSON patch. */
export const operationsOf = ({ patch, patchType }: ReviewAnswer): readonly unknown[] => {
  if (patch === '') return [];
  // Go encodes a nil slice as null
  const operations: unknown = JSON.parse(withMarkedIntegers(Buffer.from(patch, 'base64').toString('utf8'))) ?? [];
  if (!Array.isArray(operations)) {
    throw new Error(`json: cannot unmarshal ${typeof operations} into Go value of type jsonpatch.Patch`);
  }
  if (!operations.every((one) => one === null || isObject(one))) throw new Error('an operation is not an object');
  if (operations.length > 0 && patchType !== 'JSONPatch') {
    throw new Error(`unsupported patch type ${JSON.stringify(patchType)}`);
  }
  return operations;
};

const checkPatchV1 = (response: Record<string, unknown>, mutating: boolean): void => {
  const hasPatch = typeof response['patch'] === 'string' && response['patch'] !== '';
  const type = response['patchType'];
  const hasType = type !== undefined && type !== null;
  if (!mutating) {
    if (hasPatch) throw new Error('validating webhook may not return response.patch');
    if (hasType) throw new Error('validating webhook may not return response.patchType');
    return;
  }
  if (hasPatch && !hasType) throw new Error('webhook returned response.patch but not response.patchType');
  if (!hasPatch && hasType) throw new Error('webhook returned response.patchType but not response.patch');
  if (type === '') throw new Error('webhook returned invalid response.patchType of ""');
};

const textOf = (value: unknown): string => (typeof value === 'string' ? value : '');

const strings = (value: unknown): string[] =>
  Array.isArray(value) ? value.filter((item): item is string => typeof item === 'string') : [];

const textMap = (value: unknown): Record<string, string> =>
  Object.fromEntries(
    Object.entries(isObject(value) ? value : {}).filter(
      (entry): entry is [string, string] => typeof entry[1] === 'string',
    ),
  );

/** Throws if a field of the response has the wrong type, such as `"allowed": "true"`. */
export const checkResponseTypes = (answer: unknown): void => {
  if (!isObject(answer)) return;
  normalizeObject({ response: answer['response'] }, { group, version: 'v1', kind: 'AdmissionReview' });
};

/** Reads a webhook's response. Throws if it is invalid. */
export const readReview = (review: Review, answer: unknown, mutating: boolean): ReviewAnswer => {
  const { uid, version } = review;
  const json = isObject(answer) ? answer : {};
  const { response } = json;
  if (!isObject(response)) throw new Error('webhook response was absent');
  if (version === 'v1') {
    const own = textOf(response['uid']);
    if (own !== uid) throw new Error(`expected response.uid="${uid}", got ${JSON.stringify(own)}`);
    const apiVersion = textOf(json['apiVersion']);
    const kind = textOf(json['kind']);
    if (apiVersion !== `${group}/v1` || kind !== 'AdmissionReview') {
      const got = `${apiVersion.includes('/') ? apiVersion : `/${apiVersion}`}, Kind=${kind}`;
      throw new Error(`expected webhook response of ${group}/v1, Kind=AdmissionReview, got ${got}`);
    }
    checkPatchV1(response, mutating);
  }
  return {
    allowed: response['allowed'] === true,
    result: isObject(response['status']) ? response['status'] : undefined,
    warnings: strings(response['warnings']),
    auditAnnotations: textMap(response['auditAnnotations']),
    patch: mutating ? textOf(response['patch']) : '',
    patchType: version === 'v1' ? textOf(response['patchType']) : 'JSONPatch',
  };
};
