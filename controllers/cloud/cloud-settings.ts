/** The settings of the cloud controllers, with the same defaults as in cloud-controller-manager. */
export interface CloudSettings {
  /** how often to poll the provider for a node's addresses and labels; undefined: only once */
  readonly nodeStatusPeriodMs: number | undefined;
  /** how often to ask the provider about the state of a NotReady node's machine */
  readonly nodeMonitorPeriodMs: number;
  /** time between checks of all routes; undefined: only when nodes change */
  readonly routePeriodMs: number | undefined;
  /** the route controller manages only the routes whose destination is within these CIDRs */
  readonly clusterCidrs: readonly string[];
  /** whether new nodes get their pod CIDRs from the provider */
  readonly takesNodeRanges: boolean;
}

export const defaultCloudSettings: CloudSettings = {
  nodeStatusPeriodMs: 300_000,
  nodeMonitorPeriodMs: 5_000,
  routePeriodMs: 10_000,
  clusterCidrs: [],
  takesNodeRanges: false,
};
