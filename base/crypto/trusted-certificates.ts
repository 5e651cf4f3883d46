/** Verifies certificates like Go: a chain may end at any trusted certificate, even an intermediate one. */
import { createSecureContext, type SecureContext, type SecureContextOptions, type Server } from 'node:tls';

/** The TLS option that lets a chain end at a trusted intermediate certificate. Pass it to every TLS client. */
export const allowPartialTrustChain = true;

/**
 * Creates a TLS context for a client, or for one SNI name of a server.
 * Without `ca` it trusts the system's CAs. Those are all root CAs, so `allowPartialTrustChain` is not needed.
 */
export const trustingContext = (options: SecureContextOptions): SecureContext =>
  createSecureContext(options.ca === undefined ? options : { ...options, allowPartialTrustChain });

/** Private fields of a TLS server. We replace `_sharedCreds`, as Node's servers ignore `allowPartialTrustChain`. */
interface ServerContext {
  _sharedCreds: SecureContext;
  readonly sessionIdContext: string;
}

/** Makes a server allow partial trust chains. Call it on each new server, and in place of `setSecureContext`. */
export function setTrustingContext(server: Pick<Server, 'setSecureContext'>, options: SecureContextOptions): void {
  server.setSecureContext(options);
  if (options.ca === undefined) return;
  const own = server as unknown as ServerContext;
  // clients can resume sessions only if `sessionIdContext` stays the same
  const { sessionIdContext } = own;
  own._sharedCreds = trustingContext({ honorCipherOrder: true, ...options, sessionIdContext });
}
