import { readYamlFile } from '../../api/codec/yaml.ts';
import { authorizationShape } from '../../api/meta/configuration-shapes.ts';
import { readAuthorizationConfiguration } from '../../apiserver/authorization/authorization-configuration.ts';
import {
  authorizationModes,
  settingOfMode,
  type AuthorizationMode,
  type AuthorizerSetting,
} from '../../apiserver/authorization/authorizers.ts';
import type { ApiServerOptions } from '../../apiserver/server.ts';
import type { Log } from '../../base/log.ts';
import { UserError } from '../../base/user-error.ts';
import type { FlagValues } from '../flags/flags.ts';
import { ReloadedFile } from './reloaded-file.ts';
import { targetOfKubeconfig } from './target-of-kubeconfig.ts';
import { fieldWarner, warnOfUnknownFields } from '../../apiserver/warn-of-unknown-fields.ts';

const webhookFlag = 'authorization-webhook-config-file';
const webhookTimeoutMs = 30_000;
const modeFlags = [
  'authorization-mode',
  webhookFlag,
  'authorization-webhook-version',
  'authorization-webhook-cache-authorized-ttl',
  'authorization-webhook-cache-unauthorized-ttl',
];

function webhookFrom(values: FlagValues): AuthorizerSetting {
  const path = values.optional(webhookFlag);
  if (path === undefined) throw new UserError("authorization-mode Webhook's authorization config file not passed");
  return {
    type: 'Webhook',
    name: 'default',
    webhook: {
      name: 'default',
      target: targetOfKubeconfig(webhookFlag, path),
      version: values.text('authorization-webhook-version') as 'v1' | 'v1beta1',
      authorizedTtlMs: values.number('authorization-webhook-cache-authorized-ttl'),
      unauthorizedTtlMs: values.number('authorization-webhook-cache-unauthorized-ttl'),
      timeoutMs: webhookTimeoutMs,
      failurePolicy: 'NoOpinion',
    },
  };
}

function modesFrom(values: FlagValues): AuthorizerSetting[] {
  const requested = values.list('authorization-mode');
  const isKnown = (mode: string): mode is AuthorizationMode => authorizationModes.some((known) => known === mode);
  if (requested.length === 0) throw new UserError('at least one authorization-mode must be passed');
  if (values.optional(webhookFlag) !== undefined && !requested.includes('Webhook')) {
    throw new UserError(`cannot specify --${webhookFlag} without mode Webhook`);
  }
  return requested.map((mode, index) => {
    if (requested.indexOf(mode) !== index) {
      throw new UserError(`authorization-mode [${requested.join(' ')}] has mode specified more than once`);
    }
    if (mode === 'ABAC') throw new UserError('--authorization-mode=ABAC is not supported by Kuorum: use RBAC');
    if (mode === 'Webhook') return webhookFrom(values);
    if (!isKnown(mode)) throw new UserError(`authorization-mode "${mode}" is not a valid mode`);
    return settingOfMode(mode);
  });
}

/** A reload may remove only webhooks. A half-written file can be valid but lack RBAC, which would lock users out. */
function checkChange(changed: readonly AuthorizerSetting[], initial: readonly AuthorizerSetting[]): void {
  const lost = initial.find(({ type }) => type !== 'Webhook' && !changed.some((each) => each.type === type));
  if (lost !== undefined) throw new Error(`authorizers: removing the type ${lost.type} needs a restart`);
}

export function authorizationFrom(
  values: FlagValues,
  given: ReadonlySet<string>,
  log: Log,
): Pick<ApiServerOptions, 'authorizers'> {
  const flag = 'authorization-config';
  const path = values.optional(flag);
  if (path === undefined) {
    const modes = modesFrom(values);
    return { authorizers: () => modes };
  }
  if (modeFlags.some((each) => given.has(each))) {
    throw new UserError(
      '--authorization-config can not be specified when --authorization-mode or --authorization-webhook-* flags are defined',
    );
  }
  const targetIn = (kubeconfig: string): ReturnType<typeof targetOfKubeconfig> => targetOfKubeconfig(flag, kubeconfig);
  const read = (text: string): AuthorizerSetting[] => {
    const document = readYamlFile(text);
    const authorizers = readAuthorizationConfiguration(document, targetIn, fieldWarner(flag, log));
    warnOfUnknownFields(flag, document, authorizationShape, log);
    return authorizers;
  };
  const file = new ReloadedFile<readonly AuthorizerSetting[]>({ flag, path, parse: read, checkChange, log });
  return { authorizers: () => file.value };
}
