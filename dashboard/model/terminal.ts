export interface TerminalRequest {
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
  readonly columns: number;
  readonly rows: number;
  /** the user's input since the last message */
  readonly typed?: string;
}
