/** The rules of one Service, NetworkPolicy or pod on a node, in nft's syntax. */
export interface RulePart {
  /** chain → its rules, in order */
  readonly chains: Readonly<Record<string, readonly string[]>>;
  /** set → its declaration, for the sets that belong to this part */
  readonly sets: Readonly<Record<string, string>>;
  /** the elements that this part adds to maps and sets. The verdict is '' for a set */
  readonly elements: readonly (readonly [container: string, element: string, verdict: string])[];
}

/** nft keywords that differ between the address families. */
export interface FamilyKeywords {
  /** the table's family, and the prefix of address matches such as `ip daddr` */
  readonly ip: 'ip' | 'ip6';
  readonly addressType: 'ipv4_addr' | 'ipv6_addr';
  readonly loopback: string;
}

export const familyKeywords: Readonly<Record<'IPv4' | 'IPv6', FamilyKeywords>> = {
  IPv4: { ip: 'ip', addressType: 'ipv4_addr', loopback: '127.0.0.0/8' },
  IPv6: { ip: 'ip6', addressType: 'ipv6_addr', loopback: '::1' },
};

/** Marks packets to masquerade (SNAT), so that replies return through this node. kube-proxy uses the same bit. */
export const masqueradeMark = '0x4000';
export const markForMasquerade = `meta mark set meta mark or ${masqueradeMark}`;
