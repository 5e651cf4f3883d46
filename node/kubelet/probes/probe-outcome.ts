export interface ProbeOutcome {
  readonly success: boolean;
  /** why the probe failed, or a warning from a successful probe */
  readonly output: string;
  /** true if the probe could not run. The outcome then says nothing about the container's health */
  readonly isError?: boolean;
}
