import { join } from 'node:path';
import type { Log } from '../../../base/log.ts';
import { tlsFromFiles, type TlsPaths } from '../../../wire/grpc/tls-files.ts';
import type { Layout } from '../layout/layout.ts';
import type { CaName } from './authorities.ts';
import { pairPathsIn } from './pem-files.ts';
import type { KeyPair } from '../../../base/crypto/key-pair.ts';

/** Returns the paths of a certificate, its key and, if `ca` is given, the certificate of that CA. */
export function pairPaths({ pkiDir }: Layout, name: string, ca?: CaName): TlsPaths {
  return { ...pairPathsIn(pkiDir, name), ca: ca && join(pkiDir, `${ca}.crt`) };
}

/** Reads a certificate and its key. `current()` returns the latest renewed pair. `ca` names the CA to trust. */
export const renewedPair = (layout: Layout, name: string, log: Log, ca?: CaName): ReturnType<typeof tlsFromFiles> =>
  tlsFromFiles(pairPaths(layout, name, ca), log);

interface ServingPair extends KeyPair {
  /** returns the new pair, or undefined if nothing has changed since the last call */
  readonly renewed: () => KeyPair | undefined;
}

/** Reads a server's certificate and key. The server polls `renewed()` to learn of a new pair. */
export async function servingPair(layout: Layout, name: string, log: Log): Promise<ServingPair> {
  const { current } = await renewedPair(layout, name, log);
  let shown = current();
  const renewed = (): KeyPair | undefined => {
    const now = current();
    if (now === shown) return undefined;
    shown = now;
    return now;
  };
  return { cert: shown.cert, key: shown.key, renewed };
}
