/** One run of a container. A restart gives the container a new `containerId`, and a new log. */
export interface LogSource {
  readonly namespace: string;
  readonly pod: string;
  readonly podUid: string;
  readonly container: string;
  readonly containerId: string;
  readonly node: string;
  /** false if the log is complete */
  readonly isRunning: boolean;
}

export interface LogLine {
  readonly source: LogSource;
  /** as the node wrote it: `2026-01-02T03:04:05.678901234Z`; '' if the server sent no time */
  readonly time: string;
  /** milliseconds since 1970, including fractions of a millisecond */
  readonly atMs: number;
  /** without its line break */
  readonly text: string;
}

export interface LogRange {
  /** only the last lines of each container */
  readonly tailLines?: number;
  /** only lines newer than this many seconds, by the node's clock */
  readonly sinceSeconds?: number;
}
