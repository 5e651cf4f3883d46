import { goQuote } from '../meta/go-text.ts';
import type { PodSpec } from '../types/core-v1.ts';
import type { ObjectMeta } from '../types/meta-v1.ts';

/** A pod setting that the Pod Security level forbids. */
export interface Violation {
  readonly reason: string;
  readonly detail: string;
}

export interface CheckedPod {
  readonly metadata: ObjectMeta | undefined;
  readonly spec: PodSpec;
}

export type CheckFunction = (pod: CheckedPod) => Violation | undefined;

/** A Pod Security Standards rule. Each of its `versions` applies from the Kubernetes minor version `since` on. */
export interface Check {
  readonly id: string;
  readonly level: 'baseline' | 'restricted';
  readonly versions: readonly { readonly since: number; readonly check: CheckFunction }[];
  /** the baseline check that this one supersedes */
  readonly overrides?: string;
}

/** Formats a list as `"a", "b"`. It does not escape the items. */
export const quoted = (items: readonly string[]): string => items.map((item) => `"${item}"`).join(', ');
export const sorted = (items: Iterable<string>): string[] => [...new Set(items)].sort();
export const plural = (count: number, one: string, many = `${one}s`): string => (count === 1 ? one : many);
export const containerNames = (names: readonly string[]): string =>
  `${plural(names.length, 'container')} ${quoted(names)}`;
export const annotationText = (key: string, value: string): string => `${key}=${goQuote(value)}`;
export const isWindows = ({ spec }: CheckedPod): boolean => spec.os?.name === 'windows';
/** True if the pod runs in its own user namespace, so that root in the pod has no privileges on the host. */
export const hasUserNamespace = ({ spec }: CheckedPod): boolean => spec.hostUsers === false;

/** Names the pod and the containers that set the forbidden field, for a message: `pod and containers "a", "b"`. */
export function setters(isPodBad: boolean, containers: readonly string[]): string {
  const parts = isPodBad ? ['pod'] : [];
  if (containers.length > 0) parts.push(containerNames(containers));
  return parts.join(' and ');
}
