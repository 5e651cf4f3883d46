import { age, nameOf, selectorText } from '../../columns/cell-text.ts';
import { forbidden, invalid, required, type FieldError } from '../../meta/field-error.ts';
import { isStrictSubnet, validateCidr } from '../../meta/ip.ts';
import { validateLabelSelector } from '../../meta/labels.ts';
import { isPortName, nameIsDnsSubdomain } from '../../meta/names.ts';
import { validateObjectMeta } from '../../meta/object-meta.ts';
import { specOf } from '../../meta/spec-of.ts';
import type { IPBlock, NetworkPolicy, NetworkPolicyPeer, NetworkPolicyPort } from '../../types/networking-v1.ts';
import { each, named, oneOfIfSet, portNumber } from '../../validation/field-checks.ts';
import { kind } from '../kind.ts';

const protocols = ['TCP', 'UDP', 'SCTP'];
const policyTypes = ['Ingress', 'Egress'];

function validatePort({ protocol, port, endPort }: NetworkPolicyPort, at: string): FieldError[] {
  const errors = oneOfIfSet(`${at}.protocol`, protocol, protocols);
  const refuseEnd = (why: string): void => {
    if (endPort !== undefined) errors.push(invalid(`${at}.endPort`, endPort, why));
  };
  if (port === undefined) refuseEnd('may not be specified when `port` is not specified');
  else if (typeof port === 'string') {
    refuseEnd('may not be specified when `port` is non-numeric');
    errors.push(...named(`${at}.port`, port, isPortName(port)));
  } else {
    errors.push(...portNumber(`${at}.port`, port));
    if (endPort === undefined) return errors;
    if (endPort < port) refuseEnd('must be greater than or equal to `port`');
    errors.push(...portNumber(`${at}.endPort`, endPort));
  }
  return errors;
}

/** `known` lists the old object's CIDRs. They are accepted even if they fail the current, stricter validation. */
function validateBlock(block: IPBlock, at: string, known: ReadonlySet<string>): FieldError[] {
  if (!block.cidr) return [required(`${at}.cidr`)];
  const errors = validateCidr(block.cidr, `${at}.cidr`, known);
  return [
    ...errors,
    ...each(block.except, `${at}.except`, (except, exceptAt) => {
      const own = validateCidr(except, exceptAt, known);
      if (isStrictSubnet(except, block.cidr) !== false) return own;
      return [...own, invalid(exceptAt, except, 'must be a strict subset of `cidr`')];
    }),
  ];
}

function validatePeer(peer: NetworkPolicyPeer, at: string, known: ReadonlySet<string>): FieldError[] {
  const { podSelector, namespaceSelector, ipBlock } = peer;
  const errors = [
    ...validateLabelSelector(podSelector, `${at}.podSelector`),
    ...validateLabelSelector(namespaceSelector, `${at}.namespaceSelector`),
    ...(ipBlock ? validateBlock(ipBlock, `${at}.ipBlock`, known) : []),
  ];
  if (!podSelector && !namespaceSelector && !ipBlock) errors.push(required(at, 'must specify a peer'));
  else if (ipBlock && (podSelector || namespaceSelector)) {
    errors.push(forbidden(at, 'may not specify both ipBlock and another peer'));
  }
  return errors;
}

/** Returns all CIDRs of a policy. An update may keep them, even if stricter validation now refuses them. */
function blocksOf(policy: NetworkPolicy | undefined): string[] {
  const peers = [
    ...(policy?.spec?.ingress ?? []).flatMap(({ from }) => from ?? []),
    ...(policy?.spec?.egress ?? []).flatMap(({ to }) => to ?? []),
  ];
  return peers.flatMap(({ ipBlock }) => (ipBlock ? [ipBlock.cidr, ...(ipBlock.except ?? [])] : []));
}

function validateSpec({ spec }: NetworkPolicy, old: NetworkPolicy | undefined): FieldError[] {
  const known = new Set(blocksOf(old));
  const peer = (one: NetworkPolicyPeer, at: string): FieldError[] => validatePeer(one, at, known);
  const errors = [
    ...validateLabelSelector(spec?.podSelector, 'spec.podSelector'),
    ...each(spec?.ingress, 'spec.ingress', (rule, at) => [
      ...each(rule.ports, `${at}.ports`, validatePort),
      ...each(rule.from, `${at}.from`, peer),
    ]),
    ...each(spec?.egress, 'spec.egress', (rule, at) => [
      ...each(rule.ports, `${at}.ports`, validatePort),
      ...each(rule.to, `${at}.to`, peer),
    ]),
  ];
  const types = spec?.policyTypes ?? [];
  if (types.length > policyTypes.length) {
    return [...errors, invalid('spec.policyTypes', types, 'may not specify more than two policyTypes')];
  }
  return [...errors, ...each(types, 'spec.policyTypes', (type, at) => oneOfIfSet(at, type, policyTypes))];
}

/** Without `policyTypes`, a policy is for ingress, and also for egress if it has egress rules. */
function networkPolicyDefaults(policy: NetworkPolicy): void {
  const spec = specOf(policy);
  if (spec.policyTypes?.length) return;
  spec.policyTypes = spec.egress?.length ? ['Ingress', 'Egress'] : ['Ingress'];
}

function networkPolicyPortDefaults(port: NetworkPolicyPort): void {
  port.protocol ??= 'TCP';
}

export const networkPolicy = kind<NetworkPolicy>({
  group: 'networking.k8s.io',
  version: 'v1',
  plural: 'networkpolicies',
  generationOf: ['spec'],
  validate: (object) => [
    ...validateObjectMeta(object.metadata, true, nameIsDnsSubdomain),
    ...validateSpec(object, undefined),
  ],
  validateUpdate: validateSpec,
  defaults: networkPolicyDefaults,
  partDefaults: { NetworkPolicyPort: networkPolicyPortDefaults },
  columns: {
    cells: (object, nowMs) => [nameOf(object), selectorText(object.spec?.podSelector), age(object, nowMs)],
    texts: {
      'Pod-Selector': ['networking.v1.NetworkPolicySpec', 'podSelector'],
    },
  },
});
