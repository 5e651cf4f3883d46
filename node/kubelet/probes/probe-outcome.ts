export interface ProbeOutcome {
  readonly success: boolean;
  /** the reason of a failure, or a warning despite success */
  readonly output: string;
  /** true if the probe could not run, so that it shows nothing about the container */
  readonly isError?: boolean;
}
