import type { APIResource } from '../api/types/meta-v1.ts';
import { decodeShape } from '../base/json-shape.ts';

const strings = { '[]': 'string' } as const;
const resource = {
  name: 'string',
  singularName: 'string',
  kind: 'string',
  namespaced: 'boolean',
  verbs: strings,
  shortNames: strings,
} as const;

/** Returns the resources of an APIResourceList, which an extension API server may send. Throws if it is malformed. */
export function decodeResourceList(answer: unknown): APIResource[] {
  const { resources = [] } = decodeShape(answer, { resources: { '[]': resource } });
  return resources.map((each) => ({ name: '', singularName: '', kind: '', namespaced: false, verbs: [], ...each }));
}
