import type { MemberRecord } from '../options/member-record.ts';

/** The owner of a data directory. */
export interface Identity {
  readonly memberId: string;
  readonly clusterId: string;
  /** only in a restored cluster: the cluster id that the flags yield. `clusterId` is the id that the restore created */
  readonly restoredFor?: string;
  /**
   * only for a member that joined: the member list that it received.
   * It needs the list because its log does not start with the cluster's configuration
   */
  readonly joined?: readonly (MemberRecord & { readonly id: string })[];
}
