import { writeYaml } from '../../api/codec/yaml.ts';
import { goJson } from '../../api/meta/go-text.ts';
import { encodeObject } from '../../api/codec/protobuf.ts';
import { gvkOfObject } from '../../api/schema/schema.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import type { Form } from './negotiation.ts';

/** Writing YAML blocks the event loop for about 0.7 s per MB, so objects above this size are sent as JSON. */
export const yamlCharactersMax = 512 * 1024;

/** Writes YAML. Objects that are too long or too deep for the writer become JSON, which is valid YAML. */
function yamlOf(object: KubeObject): string {
  const json = goJson(object);
  if (json.length > yamlCharactersMax) return `${json}\n`;
  try {
    return writeYaml(object);
  } catch (error) {
    if (error instanceof RangeError) return `${json}\n`;
    throw error;
  }
}

/** Encodes an object of any kind as `form.mediaType`, without converting it to another version or a table. */
export function encodeAny(object: KubeObject, form: Form): string | Uint8Array {
  if (form.mediaType === 'application/vnd.kubernetes.protobuf') {
    const gvk = gvkOfObject(object);
    return encodeObject(object, gvk);
  }
  if (form.mediaType === 'application/yaml') return yamlOf(object);
  return form.pretty ? `${goJson(object, 2)}\n` : `${goJson(object)}\n`;
}
