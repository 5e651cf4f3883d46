import { createHash } from 'node:crypto';
import { JsonSyntaxError } from '../../../api/codec/json-scanner.ts';
import { DecodeError, decodeStruct } from '../../../api/codec/strict.ts';
import { parseYamlDocuments } from '../../../api/codec/yaml.ts';
import { Defaults } from '../../../api/kinds/defaults.ts';
import { pod as podKind } from '../../../api/kinds/core/pod.ts';
import { aggregateText } from '../../../api/meta/field-error.ts';
import { referencedKind } from '../../../api/pods/pod-references.ts';
import { schemaOf } from '../../../api/schema/schema.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import { validatePod } from '../../../api/kinds/core/pod-validation.ts';
import { mirrorAnnotation } from '../../../api/validation/pod-annotations.ts';

/** Thrown if a manifest file does not contain a valid static pod. The message gives the reason. */
export class ManifestError extends Error {
  override name = 'ManifestError';
}

const sourceAnnotation = 'kubernetes.io/config.source';
export const hashAnnotation = 'kubernetes.io/config.hash';

const gvk = { group: '', version: 'v1', kind: 'Pod' };
const defaults = new Defaults([podKind]);
const uidLength = 32;

function podIn(text: string): Pod {
  const documents = parseYamlDocuments(text);
  if (documents.length > 1) {
    throw new ManifestError(`the file has ${documents.length} documents; save each pod in a file of its own`);
  }
  const { value, duplicates = [] } = documents[0] ?? {};
  const { apiVersion, kind } = (value ?? {}) as Pod;
  if (apiVersion !== 'v1' || kind !== 'Pod') {
    const found = `${apiVersion ?? 'no apiVersion'}, ${kind ?? 'no kind'}`;
    throw new ManifestError(`the file must hold a Pod of v1, not ${found}`);
  }
  const schema = schemaOf(gvk);
  if (schema === undefined) throw new ManifestError('the schema of Pod is missing');
  const { object, strictErrors } = decodeStruct(value, schema);
  const [problem] = [...duplicates, ...strictErrors];
  if (problem !== undefined) throw new ManifestError(problem);
  return object;
}

/** A UID from the API server contains dashes. */
export const isStaticUid = (uid = ''): boolean => !uid.includes('-');
/** The annotation alone proves nothing, because any pod's author can set it. */
export const isStatic = ({ metadata }: Pod): boolean =>
  metadata?.annotations?.[sourceAnnotation] === 'file' && isStaticUid(metadata.uid);

/** True for a mirror pod: the API object that represents a static pod. */
export const isMirror = ({ metadata }: Pod): boolean => metadata?.annotations?.[mirrorAnnotation] !== undefined;

/** Returns a file's pod with defaults applied. Throws a ManifestError. */
export function staticPod(text: string, path: string, nodeName: string): Pod {
  try {
    const pod = podIn(text);
    const { name = '', namespace = 'default', annotations } = pod.metadata ?? {};
    if (name === '') throw new ManifestError('metadata.name: Required value');
    // a static pod must run before there is an API server, which would also refuse its mirror
    const referenced = referencedKind(pod);
    if (referenced !== '') throw new ManifestError(`static pods may not reference ${referenced}`);
    const uid = createHash('sha256')
      .update(JSON.stringify([nodeName, path, pod]))
      .digest('hex')
      .slice(0, uidLength);
    // the node depends on its static pods, so NoExecute taints must not evict them
    const tolerations = [...(pod.spec?.tolerations ?? []), { operator: 'Exists', effect: 'NoExecute' }];
    const made: Pod = {
      ...pod,
      metadata: {
        ...pod.metadata,
        name: `${name}-${nodeName}`,
        namespace,
        uid,
        annotations: { ...annotations, [sourceAnnotation]: 'file', [hashAnnotation]: uid },
      },
      spec: { containers: [], ...pod.spec, nodeName, tolerations },
    };
    const complete = defaults.apply(made, gvk);
    const errors = validatePod(complete);
    if (errors.length > 0) throw new ManifestError(aggregateText(errors));
    return complete;
  } catch (error) {
    if (error instanceof JsonSyntaxError || error instanceof DecodeError) {
      throw new ManifestError(error.message, { cause: error });
    }
    throw error;
  }
}
