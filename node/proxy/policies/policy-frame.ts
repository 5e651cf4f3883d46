import type { Family } from '../endpoint-places.ts';
import { familyKeywords } from '../nftables/rule-part.ts';
import type { TableFrame } from '../nftables/rule-table.ts';

/**
 * Returns the fixed chains of the nftables table for NetworkPolicies. They filter after DNAT, and only
 * forwarded packets, so a node and its own pods always reach each other. Established connections stay open.
 */
export function policyFrame(family: Family): TableFrame {
  const { ip, addressType } = familyKeywords[family];
  const directions = [
    ['egress', 'saddr', 0],
    ['ingress', 'daddr', 1],
  ] as const;
  return {
    name: 'kuorum-policies',
    base: (table) =>
      directions.map(([direction]) => `add map ${table} ${direction}-pods { type ${addressType} : verdict ; }`),
    hooks: (table) => [
      `add chain ${table} zones-in { type filter hook prerouting priority -301 ; }`,
      `add rule ${table} zones-in jump host-port-zones`,
      // runs after the DNAT of Services, so Services take precedence over host ports, as they do without policies
      `add chain ${table} dnat-in { type nat hook prerouting priority -99 ; }`,
      `add rule ${table} dnat-in jump host-ports`,
      ...directions.flatMap(([direction, side, priority]) => [
        `add chain ${table} ${direction} { type filter hook forward priority ${priority} ; }`,
        `add rule ${table} ${direction} ct state established,related accept`,
        `add rule ${table} ${direction} ${ip} ${side} vmap @${direction}-pods`,
      ]),
    ],
  };
}
