import type { BackendHealth } from './choose-backend.ts';
import type { PassedConnection } from './passed-connection.ts';

export interface BackendPlace extends Pick<BackendHealth, 'isRemote'> {
  readonly port: number;
  /**
   * Returns true if its process is stopped (SIGSTOP), or its machine is silent.
   * Called only while the API server is silent.
   */
  isPaused(): boolean;
  /**
   * Returns true if its process runs.
   * Absent if the operating system cannot report that cheaply; then the balancer relies on pings.
   */
  runs?(): boolean;
}

/** The balancer's view of an API server. */
export interface Backend extends BackendPlace, BackendHealth {
  runs(): boolean;
  failures: number;
  /** consecutive pings without an answer */
  silences: number;
  readonly connections: Set<PassedConnection>;
}

export const newBackend = (place: BackendPlace): Backend => ({
  port: place.port,
  isRemote: place.isRemote,
  isPaused: () => place.isPaused(),
  runs: () => place.runs?.() === true,
  failures: 1, // it counts as failed until it is ready
  silences: 0,
  connections: new Set(),
});
