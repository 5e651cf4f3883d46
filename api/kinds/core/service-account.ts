import { age, nameOf } from '../../columns/cell-text.ts';
import type { ServiceAccount } from '../../types/core-v1.ts';
import { kind } from '../kind.ts';

const mountableSecrets = 'kubernetes.io/enforce-mountable-secrets';
const has = ({ metadata }: ServiceAccount): boolean => metadata?.annotations?.[mountableSecrets] !== undefined;

function keepOnlySecretNames(account: ServiceAccount): void {
  account.secrets &&= account.secrets.map(({ name }) => ({ name }));
}

export const serviceAccount = kind<ServiceAccount>({
  group: '',
  version: 'v1',
  plural: 'serviceaccounts',
  subresourceActions: { token: 'requestToken' },
  returnsDeleted: true,
  prepareForCreate: keepOnlySecretNames,
  prepareForUpdate: keepOnlySecretNames,
  warnings: (object, old) =>
    has(object) && (old === undefined || !has(old))
      ? [
          `metadata.annotations[${mountableSecrets}]: deprecated in v1.32+; ` +
            'prefer separate namespaces to isolate access to mounted secrets',
        ]
      : [],
  columns: {
    cells: (object, nowMs) => [nameOf(object), age(object, nowMs)],
  },
});
