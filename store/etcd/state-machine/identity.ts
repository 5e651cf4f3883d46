import type { MemberRecord } from '../options/member-record.ts';

/** The member and cluster that a data directory belongs to. */
export interface Identity {
  readonly memberId: string;
  readonly clusterId: string;
  /** the cluster id computed from the member's flags. Set only after a restore, which changes `clusterId` */
  readonly restoredFor?: string;
  /**
   * only for a member that joined an existing cluster: the member list that it received when it joined. It needs the
   * list because its log does not start with the cluster's configuration
   */
  readonly joined?: readonly (MemberRecord & { readonly id: string })[];
}
