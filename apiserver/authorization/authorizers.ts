import type { Log } from '../../base/log.ts';
import type { Authorizer, Decision } from './authorizer.ts';
import type { RequestInfo } from '../request/request-info.ts';
import type { User } from '../../api/meta/user.ts';
import type { Egress } from '../egress/egress.ts';
import { nodeAuthorizer } from './node-authorizer.ts';
import type { NodePaths } from './node-paths.ts';
import type { RbacAuthorizer } from './rbac-authorizer.ts';
import { UnionAuthorizer } from './union-authorizer.ts';
import { WebhookAuthorizer, type AuthorizationWebhookSettings } from './webhook-authorizer.ts';

/** The authorization modes that need no settings. Webhook is not listed, because it needs some. */
export const authorizationModes = ['Node', 'RBAC', 'AlwaysAllow', 'AlwaysDeny'] as const;
export type AuthorizationMode = (typeof authorizationModes)[number];

export type AuthorizerSetting =
  | { readonly type: AuthorizationMode; readonly name: string }
  | { readonly type: 'Webhook'; readonly name: string; readonly webhook: AuthorizationWebhookSettings };

/** Returns the authorizer that `--authorization-mode` creates for a mode. */
export const settingOfMode = (type: AuthorizationMode): AuthorizerSetting => ({ type, name: type.toLowerCase() });

/** We default to the modes that most clusters use. kube-apiserver defaults to the insecure AlwaysAllow. */
export const authorizersDefault: readonly AuthorizerSetting[] = [settingOfMode('Node'), settingOfMode('RBAC')];

const alwaysAllow: Authorizer = { authorize: (): Decision => ({ allowed: true, reason: '' }) };
/** Despite its name, it gives no opinion, so a later authorizer in the list can still allow the request. */
const alwaysDeny: Authorizer = {
  authorize: (): Decision => ({ allowed: false, reason: 'Everything is forbidden.' }),
};

export interface ConfiguredAuthorizerOptions {
  /** returns the current settings. It must return a new array whenever they have changed */
  readonly settings: () => readonly AuthorizerSetting[];
  readonly rbac: RbacAuthorizer;
  readonly nodePaths: NodePaths;
  readonly nowMs: () => number;
  readonly egress: Egress;
  readonly log: Log;
}

/** Calls the configured authorizers in order. The first that allows or denies decides. */
export class ConfiguredAuthorizer implements Authorizer {
  readonly #options: ConfiguredAuthorizerOptions;
  #settings: readonly AuthorizerSetting[] = [];
  #union = new UnionAuthorizer([]);

  constructor(options: ConfiguredAuthorizerOptions) {
    this.#options = options;
  }

  #current(): UnionAuthorizer {
    const settings = this.#options.settings();
    if (settings !== this.#settings) {
      this.#settings = settings;
      this.#union = new UnionAuthorizer(
        settings.map((setting) => this.#authorizerOf(setting)),
        settings.map(({ name }) => name),
      );
    }
    return this.#union;
  }

  #authorizerOf(setting: AuthorizerSetting): Authorizer {
    const { rbac, nodePaths, nowMs, egress, log } = this.#options;
    if (setting.type === 'Webhook') return new WebhookAuthorizer(setting.webhook, nowMs, egress, log);
    if (setting.type === 'Node') return nodeAuthorizer(nodePaths);
    return { RBAC: rbac, AlwaysAllow: alwaysAllow, AlwaysDeny: alwaysDeny }[setting.type];
  }

  authorize(user: User, info: RequestInfo): Promise<Decision> {
    return this.#current().authorize(user, info);
  }
}
