/** Attributes, keyed by OpenTelemetry's names. */
export type Attributes = Readonly<Record<string, string | number | boolean>>;

export interface LogRecord {
  /** nanoseconds since 1970; 0n: unknown */
  readonly timeNs: bigint;
  /** `INFO`, `ERROR`, … */
  readonly severity?: string | undefined;
  readonly text: string;
  readonly attributes: Attributes;
}

/** Log records from one source, which share an OpenTelemetry scope and resource. */
export interface LogGroup {
  /** `kuorum.dev/containers`, … */
  readonly scope: string;
  readonly resource: Attributes;
  readonly records: readonly LogRecord[];
}

/** Reads a time such as `2026-01-02T03:04:05.678901234Z`. */
export function timeNsOf(rfc3339: string): bigint {
  const ms = Date.parse(rfc3339);
  if (Number.isNaN(ms)) return 0n;
  const fraction = /\.(\d{1,9})/.exec(rfc3339)?.[1] ?? '';
  return BigInt(Math.floor(ms / 1000)) * 1_000_000_000n + BigInt(fraction.padEnd(9, '0'));
}
