import { podSecurityShape, unknownFields } from '../../../api/meta/configuration-shapes.ts';
import { decodeShape } from '../../../base/json-shape.ts';
import { policyOf, privilegedPolicy, levelLabel, versionLabel } from '../../../api/pod-security/policy.ts';
import { podSecurityDefault, type PodSecurityConfiguration } from './pod-security.ts';

const groups: ReadonlySet<string> = new Set(
  ['v1', 'v1beta1', 'v1alpha1'].map((version) => `pod-security.admission.config.k8s.io/${version}`),
);
const modes = ['enforce', 'audit', 'warn'] as const;

function list(field: string, names: readonly string[] = []): readonly string[] {
  if (names.includes('')) throw new Error(`exemptions.${field}: a list of names is expected`);
  return names;
}

/** Reads a PodSecurityConfiguration from an AdmissionConfiguration. Throws if it is invalid. */
export function readPodSecurityConfiguration(given: unknown): PodSecurityConfiguration {
  const { apiVersion = '', kind, defaults = {}, exemptions = {} } = decodeShape(given, podSecurityShape);
  if (kind !== 'PodSecurityConfiguration' || !groups.has(apiVersion)) {
    throw new Error('a PodSecurityConfiguration of pod-security.admission.config.k8s.io/v1 is expected');
  }
  // a typo would otherwise silently disable a default or an exemption
  const [unknown] = unknownFields(given, podSecurityShape);
  if (unknown !== undefined) throw new Error(`unknown field "${unknown}"`);
  const labels: Record<string, string> = {};
  for (const mode of modes) {
    labels[levelLabel(mode)] = defaults[mode] || 'privileged';
    labels[versionLabel(mode)] = defaults[`${mode}-version`] || 'latest';
  }
  const { policy, errors } = policyOf(labels, privilegedPolicy);
  const [error] = errors;
  if (error !== undefined) {
    const field = error.field.replace(/^metadata\.labels\[pod-security\.kubernetes\.io\/(.*)\]$/, 'defaults.$1');
    throw new Error(`${field}: Invalid value: ${JSON.stringify(error.badValue)}: ${error.detail}`);
  }
  return {
    ...podSecurityDefault,
    defaults: policy,
    exemptions: {
      usernames: list('usernames', exemptions.usernames),
      namespaces: list('namespaces', exemptions.namespaces),
      runtimeClasses: list('runtimeClasses', exemptions.runtimeClasses),
    },
  };
}
