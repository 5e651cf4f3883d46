/** The defaults are cloud-controller-manager's. */
export interface CloudSettings {
  /** time between questions for the addresses and labels of a node; undefined: the controller asks once */
  readonly nodeStatusPeriodMs: number | undefined;
  /** time between questions for the machine of a node that is not ready */
  readonly nodeMonitorPeriodMs: number;
  /** time between checks of all routes; undefined: only when nodes change */
  readonly routePeriodMs: number | undefined;
  /** the controller changes routes in these ranges only */
  readonly clusterCidrs: readonly string[];
  /** whether new nodes get the ranges for their pods that the provider names */
  readonly takesNodeRanges: boolean;
}

export const defaultCloudSettings: CloudSettings = {
  nodeStatusPeriodMs: 300_000,
  nodeMonitorPeriodMs: 5_000,
  routePeriodMs: 10_000,
  clusterCidrs: [],
  takesNodeRanges: false,
};
