import type { BackendHealth } from './choose-backend.ts';
import type { PassedConnection } from './passed-connection.ts';

export interface BackendPlace extends Pick<BackendHealth, 'isRemote'> {
  readonly port: number;
  /**
   * Returns true if the API server's process is stopped (SIGSTOP), or its machine does not respond. Called only while
   * the API server does not answer pings.
   */
  isPaused(): boolean;
  /**
   * Returns true if the API server's process is running. This method is absent if the operating system offers no cheap
   * check; in that case the balancer relies on pings.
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
  failures: 1, // the backend counts as failed until it is ready
  silences: 0,
  connections: new Set(),
});
