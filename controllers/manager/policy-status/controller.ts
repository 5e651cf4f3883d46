import type { SchemaNode } from '../../../api/cel/schema-shape.ts';
import { gvkOfObject } from '../../../api/schema/schema.ts';
import type { ValidatingAdmissionPolicy } from '../../../api/types/admissionregistration-v1.ts';
import { decodeResourceList } from '../../../client/resource-list.ts';
import { ifFound } from '../../../client/api-errors.ts';
import { validatingAdmissionPolicies } from '../../../client/resources.ts';
import type { KubeClient } from '../../../client/types.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { reconciler } from '../reconciler.ts';
import { matchedResources } from './matched-resources.ts';
import { schemaOfKind, type OpenApiDocument } from './schemas.ts';
import { typeWarnings, type MatchedKind } from './type-check.ts';

/** Reads the discovery and OpenAPI documents of group versions, each only once. */
class ServedTypes {
  readonly #client: KubeClient;
  readonly #read = new Map<string, Promise<unknown>>();

  constructor(client: KubeClient) {
    this.#client = client;
  }

  async kindOf(group: string, version: string, resource: string): Promise<string | undefined> {
    const resources = decodeResourceList(await this.#get('', group, version));
    return resources.find(({ name }) => name === resource)?.kind;
  }

  async schemaOf(kind: { group: string; version: string; kind: string }): Promise<SchemaNode | undefined> {
    const document = await this.#get<OpenApiDocument>('/openapi/v3', kind.group, kind.version);
    return document && schemaOfKind(document, kind);
  }

  /** undefined for a group version that the server does not have */
  #get<T>(prefix: string, group: string, version: string): Promise<T | undefined> {
    const path = `${prefix}/${group === '' ? 'api' : `apis/${encodeURIComponent(group)}`}/${encodeURIComponent(version)}`;
    const known = this.#read.getOrInsertComputed(path, () => ifFound(this.#client.request('GET', path)));
    return known as Promise<T | undefined>;
  }
}

async function matchedKinds(policy: ValidatingAdmissionPolicy, types: ServedTypes): Promise<MatchedKind[]> {
  const kinds: MatchedKind[] = [];
  for (const { group, version, resource } of matchedResources(policy)) {
    const kind = await types.kindOf(group, version, resource);
    const schema = kind && (await types.schemaOf({ group, version, kind }));
    if (kind && schema) kinds.push({ group, version, kind, schema });
  }
  return kinds;
}

/** Type-checks each policy's expressions against the kinds that it matches, and writes the warnings to its status. */
export function policyStatusController(context: ControllerContext): Controller {
  return reconciler(context, {
    name: 'validatingadmissionpolicy-status',
    workers: 1,
    for: validatingAdmissionPolicies,
    only: ({ metadata, status }) => (metadata?.generation ?? 0) > (status?.observedGeneration ?? 0),
    async reconcile(policy) {
      const types = new ServedTypes(context.client);
      const { apiVersion = '', kind = '' } = policy.spec?.paramKind ?? {};
      const params = kind === '' ? undefined : await types.schemaOf(gvkOfObject({ apiVersion, kind }));
      const expressionWarnings = typeWarnings(policy, await matchedKinds(policy, types), params);
      const typeChecking = expressionWarnings.length === 0 ? {} : { expressionWarnings };
      const status = { ...policy.status, observedGeneration: policy.metadata?.generation, typeChecking };
      await context.client.resource(validatingAdmissionPolicies).updateStatus({ ...policy, status });
    },
  });
}
