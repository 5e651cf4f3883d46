import type { AuditSink } from './audit-record.ts';

/** Removes the request and response bodies from oversized audit events, and annotates the events as truncated. */
export class TruncatingSink implements AuditSink {
  readonly #inner: AuditSink;
  readonly #bytesMax: number;

  constructor(inner: AuditSink, bytesMax: number) {
    this.#inner = inner;
    this.#bytesMax = bytesMax;
  }

  write(event: string): boolean {
    if (Buffer.byteLength(event) <= this.#bytesMax) return this.#inner.write(event);
    const { requestObject: _, responseObject: __, annotations, ...rest } = JSON.parse(event) as Record<string, unknown>;
    const markedAnnotations = { ...(annotations as object | undefined), 'audit.k8s.io/truncated': 'true' };
    return this.#inner.write(JSON.stringify({ ...rest, annotations: markedAnnotations }));
  }

  close(): Promise<void> {
    return this.#inner.close();
  }
}

/** Returns a sink that writes every event to all `sinks`. Its `write` returns false if any of them drops the event. */
export const allOf = (sinks: readonly AuditSink[]): AuditSink => ({
  write: (event) => sinks.map((sink) => sink.write(event)).every(Boolean),
  close: async () => {
    await Promise.all(sinks.map((sink) => sink.close()));
  },
});
