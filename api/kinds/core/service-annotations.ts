import { invalid, type FieldError } from '../../meta/field-error.ts';
import { validateCidr } from '../../meta/ip.ts';
import type { Service } from '../../types/core-v1.ts';
import { forbiddenIf } from '../../validation/field-checks.ts';

export const topologyModeAnnotation = 'service.kubernetes.io/topology-mode';
/** the deprecated name of `topologyModeAnnotation` */
export const hintsAnnotation = 'service.kubernetes.io/topology-aware-hints';
/** cloud providers read it if `spec.loadBalancerSourceRanges` is empty */
const rangesAnnotation = 'service.beta.kubernetes.io/load-balancer-source-ranges';

export function validateTopologyAnnotations({ metadata }: Service): FieldError[] {
  const mode = metadata?.annotations?.[topologyModeAnnotation];
  const hints = metadata?.annotations?.[hintsAnnotation];
  if (mode === undefined || hints === undefined || mode === hints) return [];
  const why = `must match annotations[${hintsAnnotation}] when both are specified`;
  return [invalid(`metadata.annotations[${topologyModeAnnotation}]`, mode, why)];
}

export function validateRangesAnnotation({ metadata, spec }: Service): FieldError[] {
  const text = metadata?.annotations?.[rangesAnnotation]?.trim();
  if (text === undefined || spec?.loadBalancerSourceRanges?.length) return [];
  const at = `metadata.annotations[${rangesAnnotation}]`;
  const ranges = text === '' ? [] : text.split(',');
  return [
    ...forbiddenIf(spec?.type !== 'LoadBalancer', at, "may only be used when `type` is 'LoadBalancer'"),
    ...ranges.flatMap((range) => validateCidr(range.trim(), at)),
  ];
}
