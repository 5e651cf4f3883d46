import { createPrivateKey, type KeyObject } from 'node:crypto';
import type { Secret, ServiceAccount } from '../../../api/types/core-v1.ts';
import { signToken } from '../../../base/crypto/json-web-token.ts';
import { ifFound, isConflict, isNotFound } from '../../../client/api-errors.ts';
import { deleteByUid } from '../../../client/delete-by-uid.ts';
import { secrets, serviceAccounts } from '../../../client/resources.ts';
import { keyOf, type KubeClient, type Lister } from '../../../client/types.ts';
import type { Controller, ControllerContext } from '../controller-context.ts';
import { idleController } from '../idle-controller.ts';
import { keyReconciler } from '../key-reconciler.ts';
import { watch } from '../watch.ts';
import { accountOf, legacyClaims, planToken, tokenSecrets } from './plan.ts';

const isStale = (error: unknown): boolean => isNotFound(error) || isConflict(error);

/** Adds tokens to Secrets that request one, and deletes these Secrets when their service account is deleted. */
export function serviceAccountTokenController(context: ControllerContext): Controller {
  const { serviceAccountKey } = context.settings;
  if (serviceAccountKey === undefined) return idleController;
  const known = context.informers.informer(secrets, tokenSecrets);
  const tokens = new AccountTokens(context, createPrivateKey(serviceAccountKey));
  return keyReconciler(context, {
    name: 'serviceaccount-token',
    workers: 5,
    watches: [
      watch(known, { on: ['added', 'updated'], wakes: keyOf }),
      watch(known, { on: ['deleted'], wakes: (secret) => `${keyOf(secret)}/${accountOf(secret).name}` }),
      watch(serviceAccounts, {
        on: ['added', 'deleted'],
        wakes: ({ metadata }) =>
          known.lister
            .list(metadata?.namespace)
            .filter((secret) => accountOf(secret).name === metadata?.name)
            .map(keyOf),
      }),
    ],
    /** the key is `namespace/secret`, or `namespace/secret/account` for a deleted Secret */
    async reconcile(key) {
      const [namespace = '', name = '', account] = key.split('/');
      const secret = known.lister.get(name, namespace);
      if (secret !== undefined) await tokens.settle(secret, namespace);
      else if (account !== undefined) await tokens.forget(namespace, name, account);
    },
  });
}

class AccountTokens {
  readonly #client: KubeClient;
  readonly #accounts: Lister<ServiceAccount>;
  readonly #rootCa: string | undefined;
  readonly #key: KeyObject;

  constructor({ client, informers, settings }: ControllerContext, key: KeyObject) {
    this.#client = client;
    this.#accounts = informers.informer(serviceAccounts).lister;
    this.#rootCa = settings.rootCa;
    this.#key = key;
  }

  async settle(secret: Secret, namespace: string): Promise<void> {
    const account = await this.#account(accountOf(secret), namespace);
    const plan = planToken(secret, account, this.#rootCa);
    const resource = this.#client.resource(secrets);
    try {
      if (plan.action === 'delete') await deleteByUid(resource, secret);
      else if (plan.action === 'fill' && account !== undefined) {
        const token: Record<string, string> = plan.needsToken
          ? { token: Buffer.from(await this.#token(account, secret)).toString('base64') }
          : {};
        await resource.update({ ...plan.secret, data: { ...plan.secret.data, ...token } });
      }
    } catch (error) {
      // If the Secret was changed or deleted meanwhile, its watch event triggers another reconcile.
      if (!isStale(error)) throw error;
    }
  }

  /** Asks the server on a cache miss. Otherwise we could mistake a new account for deleted, and delete its Secret. */
  async #account({ name, uid }: ReturnType<typeof accountOf>, namespace: string): Promise<ServiceAccount | undefined> {
    if (name === '') return undefined;
    const cached = this.#accounts.get(name, namespace);
    if (cached !== undefined && (uid === '' || cached.metadata?.uid === uid)) return cached;
    return ifFound(this.#client.resource(serviceAccounts).get(name, namespace));
  }

  #token(account: ServiceAccount, secret: Secret): Promise<string> {
    return signToken(this.#key, legacyClaims(account, secret));
  }

  /** Removes a deleted Secret from the `secrets` list of its service account. */
  async forget(namespace: string, secretName: string, accountName: string): Promise<void> {
    const account = accountName === '' ? undefined : this.#accounts.get(accountName, namespace);
    if (!account?.secrets?.some(({ name }) => name === secretName)) return;
    const left = account.secrets.filter(({ name }) => name !== secretName);
    await ifFound(this.#client.resource(serviceAccounts).update({ ...account, secrets: left }));
  }
}
