import { readFileSync } from 'node:fs';
import type { ClientPem } from '../../../base/crypto/client-pem.ts';
import { UserError } from '../../../base/user-error.ts';
import { withErrorPrefix } from '../../../base/with-error-prefix.ts';
import type { ClusterConfig } from './config-schema.ts';

type WithStore = Pick<ClusterConfig, 'store'>;

/** False if the cluster runs on an external etcd. Its replicas then run no store members and hold no data. */
export const hasOwnStore = ({ store }: WithStore): boolean => store.endpoints.length === 0;

/** Throws if the cluster uses an external etcd. `what` is the refused operation; `instead` is advice for the user. */
export function requireOwnStore(config: WithStore, what: string, instead = "Use etcd's own tools"): void {
  if (hasOwnStore(config)) return;
  const where = config.store.endpoints.join(', ');
  throw new UserError(`${what} needs Kuorum's own store, and this cluster runs on the etcd at ${where}. ${instead}`);
}

/** Reads the certificates for the external etcd. */
export function externalTls({ store }: WithStore): ClientPem {
  const read = (key: 'caFile' | 'certFile' | 'keyFile'): string | undefined => {
    if (store[key] === '') return undefined;
    const text = withErrorPrefix(`store.${key}`, () => readFileSync(store[key], 'utf8'));
    if (text.includes('-----BEGIN ')) return text;
    throw new UserError(`store.${key}: ${store[key]} is not a PEM file`);
  };
  return { ca: read('caFile'), cert: read('certFile'), key: read('keyFile') };
}
