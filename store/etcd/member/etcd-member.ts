import type { NodeStatus } from '../../../raft/runtime/types.ts';
import type { PeerLink } from '../peers/peer-link.ts';
import type { MemberDescription } from '../services/describe.ts';

/** A running member of a store cluster that serves the etcd v3 API. */
export interface EtcdMember {
  /** 16 hex digits */
  readonly id: string;
  readonly clusterId: string;
  /** the URLs for clients, with port 0 replaced by the port that was assigned */
  readonly clientUrls: readonly string[];
  status(): NodeStatus;
  describe(): MemberDescription;
  /** the connection to the member with this name */
  linkTo(name: string): PeerLink;
  /** metrics in Prometheus' text format */
  metrics(): string;
  /** resolves when the member has the cluster's data and a quorum has answered */
  readonly ready: Promise<void>;
  /** resolves with the error that ended the member, for example a broken disk or a damaged log */
  readonly failed: Promise<Error>;
  /** hands leadership to the member whose id is `to`; by default, to the live voter with the longest log */
  transferLeadership(to?: string): Promise<void>;
  stop(): Promise<void>;
}
