import { getOwn } from '../../../api/meta/clone.ts';
import { decodeBody } from '../../../api/codec/body.ts';
import { staticSuffix } from '../../../api/kinds/admissionregistration/static-names.ts';
import { applyDefaults } from '../../../api/kinds/apply-defaults.ts';
import { validateCreate } from '../../../api/kinds/validate.ts';
import { aggregateText } from '../../../api/meta/field-error.ts';
import type { KubeObject } from '../../../api/meta/kube-object.ts';
import type {
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicyBinding,
  ValidatingWebhookConfiguration,
} from '../../../api/types/admissionregistration-v1.ts';
import { objectsIn, type ManifestObject } from '../../../api/codec/manifest-objects.ts';

/** The policies and webhook configurations that one admission plugin reads from files, keyed by API resource. */
export type AdmissionManifests = ReadonlyMap<string, readonly KubeObject[]>;

/** The kinds that the files of each plugin may hold, each mapped to its API resource name. */
const kindsOf = {
  ValidatingAdmissionPolicy: {
    ValidatingAdmissionPolicy: 'validatingadmissionpolicies',
    ValidatingAdmissionPolicyBinding: 'validatingadmissionpolicybindings',
  },
  MutatingAdmissionPolicy: {
    MutatingAdmissionPolicy: 'mutatingadmissionpolicies',
    MutatingAdmissionPolicyBinding: 'mutatingadmissionpolicybindings',
  },
  ValidatingAdmissionWebhook: { ValidatingWebhookConfiguration: 'validatingwebhookconfigurations' },
  MutatingAdmissionWebhook: { MutatingWebhookConfiguration: 'mutatingwebhookconfigurations' },
} as const;

export type ManifestPlugin = keyof typeof kindsOf;
export const manifestPlugins = Object.keys(kindsOf) as readonly ManifestPlugin[];

const apiVersion = 'admissionregistration.k8s.io/v1';
const bytesOf = new TextEncoder();

const nameOf = ({ metadata }: ManifestObject | KubeObject): string => metadata?.name ?? '';

/** Refuses references to API objects, because manifests must work even when the rest of the cluster does not. */
function problemOf(object: KubeObject): string | undefined {
  const { webhooks = [] } = object as ValidatingWebhookConfiguration;
  const byService = webhooks.find(({ clientConfig }) => clientConfig?.service !== undefined);
  if (byService !== undefined) return `webhook ${byService.name}: clientConfig.service is not supported here; use url`;
  const { paramKind, paramRef, policyName } =
    (object as ValidatingAdmissionPolicy & ValidatingAdmissionPolicyBinding).spec ?? {};
  if (paramKind !== undefined) return 'spec.paramKind is not supported here';
  if (paramRef !== undefined) return 'spec.paramRef is not supported here';
  if (policyName !== undefined && !policyName.endsWith(staticSuffix)) {
    return `spec.policyName must end with ${staticSuffix}`;
  }
  return undefined;
}

function complete(given: ManifestObject): KubeObject {
  const gvk = { group: 'admissionregistration.k8s.io', version: 'v1', kind: given.kind };
  const body = bytesOf.encode(JSON.stringify(given));
  const object = applyDefaults(decodeBody(body, 'application/json', gvk, 'Strict').object as KubeObject, gvk);
  const name = nameOf(object);
  if (!name.endsWith(staticSuffix)) throw new Error(`the name must end with ${staticSuffix}`);
  // validate without the suffix, because API validation refuses it: only these files may use it
  const withoutSuffix = { ...object, metadata: { ...object.metadata, name: name.slice(0, -staticSuffix.length) } };
  const errors = validateCreate(gvk, withoutSuffix);
  if (errors.length > 0) throw new Error(aggregateText(errors));
  const problem = problemOf(object);
  if (problem !== undefined) throw new Error(problem);
  return object;
}

/** Reads the files of a plugin's `staticManifestsDir`. Throws an error that names the file and the invalid object. */
export function readAdmissionManifests(
  plugin: ManifestPlugin,
  files: readonly { readonly path: string; readonly text: string }[],
): AdmissionManifests {
  const resources: Readonly<Record<string, string>> = kindsOf[plugin];
  const found = new Map<string, KubeObject[]>(Object.values(resources).map((resource) => [resource, []]));
  for (const { path, text } of files) {
    for (const given of objectsIn(text, path)) {
      const where = `${path}: ${given.kind} ${nameOf(given)}`;
      const resource = given.apiVersion === apiVersion ? getOwn(resources, given.kind) : undefined;
      if (resource === undefined) {
        throw new Error(`${where}: only ${Object.keys(resources).join(' and ')} of ${apiVersion} are allowed here`);
      }
      const others = found.get(resource) ?? [];
      if (others.some((other) => nameOf(other) === nameOf(given))) throw new Error(`${where} is defined twice`);
      try {
        others.push(complete(given));
      } catch (error) {
        throw new Error(`${where}: ${(error as Error).message}`, { cause: error });
      }
    }
  }
  const all = [...found.values()].flat();
  const policyOf = (object: KubeObject): string | undefined =>
    (object as ValidatingAdmissionPolicyBinding).spec?.policyName;
  const policies = new Set(all.filter((object) => policyOf(object) === undefined).map(nameOf));
  for (const binding of all) {
    const policy = policyOf(binding);
    if (policy !== undefined && !policies.has(policy)) {
      throw new Error(`${binding.kind} ${nameOf(binding)}: there is no policy ${policy} in these files`);
    }
  }
  for (const objects of found.values()) objects.sort((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1));
  return found;
}
