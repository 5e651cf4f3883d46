import type { KubeObject } from '../../../api/meta/kube-object.ts';
import type { User } from '../../../api/meta/user.ts';
import { kind } from '../../../api/kinds/kind.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../../objects/admission-plugin.ts';

export interface TestRequest extends AdmissionRequest {
  readonly object: KubeObject;
  readonly warnings: string[];
}

interface Parts {
  readonly operation?: AdmissionRequest['operation'];
  readonly subresource?: string;
  readonly old?: object;
  readonly user?: User;
  readonly dryRun?: boolean;
}

/**
 * Builds a request for a resource such as `apps/deployments`. By default, it is a CREATE in the namespace `default`.
 */
export function admissionRequest(resource: string, object: object, parts: Parts = {}): TestRequest {
  const [group = '', plural = ''] = resource.includes('/') ? resource.split('/') : ['', resource];
  const entry = kind<KubeObject>({ group, version: 'v1', plural });
  const given = structuredClone(object) as KubeObject;
  const warnings: string[] = [];
  return {
    operation: parts.operation ?? (parts.old === undefined ? 'CREATE' : 'UPDATE'),
    entry,
    subresource: parts.subresource ?? '',
    namespace: entry.info.namespaced ? 'default' : '',
    name: given.metadata?.name ?? '',
    object: given,
    old: parts.old as KubeObject | undefined,
    user: parts.user,
    dryRun: parts.dryRun ?? false,
    warnings,
    warn: (text) => void warnings.push(text),
  };
}

/** Runs the mutating and then the validating phase, as the chain does. */
export async function admit(plugin: AdmissionPlugin, request: AdmissionRequest): Promise<void> {
  await plugin.mutate?.(request);
  await plugin.validate?.(request);
}
