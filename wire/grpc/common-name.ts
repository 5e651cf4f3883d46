import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';

interface Subject {
  readonly CN?: string | string[];
}

/** Returns the subject's CN (the last of several, as in Go); '' if it has none; undefined without a certificate. */
export const commonNameIn = (subject: Subject | undefined): string | undefined =>
  subject && ([subject.CN].flat().at(-1) ?? '');

/** The common name of the client's verified certificate. */
export const commonNameOf = (socket: Socket): string | undefined =>
  socket instanceof TLSSocket && socket.authorized ? commonNameIn(socket.getPeerCertificate()?.subject) : undefined;
