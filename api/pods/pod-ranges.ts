import type { Node } from '../types/core-v1.ts';

/** Returns the CIDR blocks from which a node's pods get their addresses. */
export const podRangesOf = (node: Node | undefined): string[] =>
  node?.spec?.podCIDRs ?? (node?.spec?.podCIDR ? [node.spec.podCIDR] : []);
