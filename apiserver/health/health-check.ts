/** A named check that /livez or /readyz runs (`/readyz/etcd`, `?verbose`, `?exclude=`). It throws if it fails. */
export interface HealthCheck {
  readonly name: string;
  readonly paths: readonly ('/livez' | '/readyz')[];
  check(): void | Promise<void>;
}
