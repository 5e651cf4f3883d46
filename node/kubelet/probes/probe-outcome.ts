export interface ProbeOutcome {
  readonly success: boolean;
  /** the reason of a failure, or a warning despite success */
  readonly output: string;
  /** true if the probe could not run, so that it says nothing about the container's health */
  readonly isError?: boolean;
}
