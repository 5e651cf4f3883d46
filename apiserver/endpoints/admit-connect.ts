import type { KubeObject } from '../../api/meta/kube-object.ts';
import { admissionRequest } from '../objects/object-write.ts';
import { writeOf, type ResourceRequest } from './resource-request.ts';

type Option = boolean | string | readonly string[] | readonly number[];

const isEmpty = (value: Option): boolean =>
  value === false || value === '' || (Array.isArray(value) && value.length === 0);
const emptyOf = (value: Option): Option => (typeof value === 'boolean' ? false : typeof value === 'string' ? '' : []);

/**
 * Runs admission for exec, attach, port-forward and proxies, passing their options as an object of `kind`. Webhooks may
 * refuse the request or change the options. Returns the final options.
 */
export async function admitConnect<T extends object>(request: ResourceRequest, kind: string, asked: T): Promise<T> {
  const { admission } = request.services;
  const entries = Object.entries(asked) as [string, Option][];
  const given = Object.fromEntries(entries.filter(([, value]) => !isEmpty(value)));
  const object: KubeObject = { kind, apiVersion: 'v1', ...given };
  const admitted = admissionRequest(writeOf(request, false), undefined, {
    operation: 'CONNECT',
    object,
    old: undefined,
  });
  await admission.mutate(admitted);
  await admission.validate(admitted);
  return Object.fromEntries(entries.map(([name, value]) => [name, object[name] ?? emptyOf(value)])) as T;
}
