/** Why the controllers or the scheduler cannot work, although their replicas are healthy. */
export interface StalledLoop {
  /** `kube-controller-manager` or `kube-scheduler` */
  readonly name: string;
  readonly why: string;
  /** the command that fixes it, or that shows what to change */
  readonly repair: string;
  /** true if the controllers of workloads keep working */
  readonly isPartial?: boolean;
}
