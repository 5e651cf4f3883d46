import type { Session } from './session.ts';

export interface CaseOptions {
  /** if Kuorum answers differently: the first words of the line in docs/reference/divergence.md that documents it */
  readonly differs?: string;
  /** the oldest minor version of etcd that answers like the latest etcd. The case is skipped for older versions */
  readonly since?: '3.6' | '3.7';
  /** true if the answer's text comes from the gRPC library. With --grpc-server=grpc-js, such a case is skipped */
  readonly byLibrary?: true;
}

/** A sequence of calls that every server of the etcd API must answer the same way. */
export interface ParityCase extends CaseOptions {
  /** the name, in the form `subject: case` */
  readonly name: string;
  readonly run: (session: Session) => Promise<void>;
}

type Written = readonly [what: string, run: ParityCase['run'], options?: CaseOptions];

/** Returns the cases of one subject, each written as `[name, calls, options]`. */
export const group = (subject: string, written: readonly Written[]): ParityCase[] =>
  written.map(([what, run, options]) => ({ name: `${subject}: ${what}`, run, ...options }));
