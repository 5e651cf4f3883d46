export interface MemberRecord {
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  /** true for a learner; absent for a voter */
  readonly learner?: boolean;
}
