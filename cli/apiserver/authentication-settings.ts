import { isDeepStrictEqual } from 'node:util';
import { readYamlFile } from '../../api/codec/yaml.ts';
import { authenticationShape } from '../../api/meta/configuration-shapes.ts';
import {
  readAuthenticationConfiguration,
  signingAlgorithms,
  type AuthenticationSettings,
} from '../../apiserver/authentication/authentication-configuration.ts';
import type { Egress } from '../../apiserver/egress/egress.ts';
import type { JwtSettings } from '../../apiserver/authentication/jwt-authenticator.ts';
import type { ApiServerOptions } from '../../apiserver/server.ts';
import type { Log } from '../../base/log.ts';
import { UserError } from '../../base/user-error.ts';
import { type FlagValues, invalidArgument } from '../flags/flags.ts';
import { readPem, readPemOf } from '../flags/read-pem.ts';
import { ReloadedFile } from './reloaded-file.ts';
import { targetOfKubeconfig } from './target-of-kubeconfig.ts';
import { warnOfUnknownFields } from '../../apiserver/warn-of-unknown-fields.ts';

type Authentication = Pick<
  ApiServerOptions,
  'jwt' | 'anonymous' | 'tokenWebhook' | 'bootstrapTokens' | 'requestHeader'
>;

/** Reads --oidc-username-prefix; `-` means none. Default: `ISSUER#`, or none if the username claim is `email`. */
function usernamePrefix(values: FlagValues, issuer: string, claim: string): string {
  const prefix = values.text('oidc-username-prefix');
  if (prefix === '-') return '';
  return prefix === '' && claim !== 'email' ? `${issuer}#` : prefix;
}

function requiredClaims(pairs: readonly string[]): Map<string, string> {
  return new Map(
    pairs.map((pair) => {
      const at = pair.indexOf('=');
      if (at < 1) throw invalidArgument('oidc-required-claim', pair, 'expected key=value');
      return [pair.slice(0, at), pair.slice(at + 1)];
    }),
  );
}

function oidcFrom(values: FlagValues): JwtSettings[] {
  const issuer = values.text('oidc-issuer-url');
  const clientId = values.text('oidc-client-id');
  if (issuer === '' && clientId === '') return [];
  if (issuer === '' || clientId === '')
    throw new UserError(
      'oidc-issuer-url and oidc-client-id must be specified together when any --oidc-* flags are set',
    );
  if (!URL.canParse(issuer) || new URL(issuer).protocol !== 'https:') {
    throw new UserError(`--oidc-issuer-url: Invalid value: "${issuer}": URL scheme must be https`);
  }
  const algorithms = values.list('oidc-signing-algs');
  const unknown = algorithms.find((algorithm) => !signingAlgorithms.includes(algorithm));
  if (unknown !== undefined) throw new UserError(`oidc: unsupported signing alg: "${unknown}"`);
  const claim = values.text('oidc-username-claim');
  const groupsClaim = values.optional('oidc-groups-claim');
  const ca = values.optional('oidc-ca-file');
  return [
    {
      issuer,
      // if the file is empty, trust the system's CAs
      ...(ca !== undefined &&
        readPem('oidc-ca-file', ca) !== '' && { ca: readPemOf('certificate', 'oidc-ca-file', ca) }),
      audiences: [clientId],
      algorithms,
      username: { claim, prefix: usernamePrefix(values, issuer, claim) },
      ...(groupsClaim !== undefined && { groups: { claim: groupsClaim, prefix: values.text('oidc-groups-prefix') } }),
      requiredClaims: requiredClaims(values.list('oidc-required-claim')),
    },
  ];
}

export function requestHeaderFrom(values: FlagValues): ApiServerOptions['requestHeader'] {
  const path = values.optional('requestheader-client-ca-file');
  if (path === undefined) return undefined;
  const clientCa = readPemOf('certificate', 'requestheader-client-ca-file', path);
  const allowedNames = values.list('requestheader-allowed-names');
  const own = values.optional('client-ca-file');
  if (own !== undefined && allowedNames.length === 0 && readPem('client-ca-file', own).trim() === clientCa.trim()) {
    throw new UserError(
      '--requestheader-client-ca-file and --client-ca-file contain overlapping certificates; --requestheader-allowed-names must be specified to ensure regular client certificates cannot set authenticating proxy headers for arbitrary users',
    );
  }
  return {
    clientCa,
    allowedNames,
    usernameHeaders: values.list('requestheader-username-headers'),
    uidHeaders: values.list('requestheader-uid-headers'),
    groupHeaders: values.list('requestheader-group-headers'),
    extraHeaderPrefixes: values.list('requestheader-extra-headers-prefix'),
  };
}

const certificatesIn = (pem: string): string[] => pem.replace(/\s/g, '').match(/BEGINCERTIFICATE-----[^-]+/g) ?? [];

/** Warns if clients can pose as the front proxy. Kubernetes refuses that; earlier Kuorum releases did not. */
function warnOfSharedCa(proxy: ApiServerOptions['requestHeader'], values: FlagValues, log: Log): void {
  const path = values.optional('client-ca-file');
  if (proxy === undefined || path === undefined || proxy.allowedNames.length > 0) return;
  const ofClients = certificatesIn(readPem('client-ca-file', path));
  if (!certificatesIn(proxy.clientCa).some((each) => ofClients.includes(each))) return;
  log.warn(
    { flag: 'requestheader-client-ca-file' },
    'this file and --client-ca-file share a CA, so its clients can act as any user. Set --requestheader-allowed-names',
  );
}

function tokenWebhookFrom(values: FlagValues): ApiServerOptions['tokenWebhook'] {
  const flag = 'authentication-token-webhook-config-file';
  const path = values.optional(flag);
  if (path === undefined) return undefined;
  return {
    target: targetOfKubeconfig(flag, path),
    version: values.text('authentication-token-webhook-version') as 'v1' | 'v1beta1',
    cacheTtlMs: values.number('authentication-token-webhook-cache-ttl'),
  };
}

/** Warns if a JWT issuer is also a service account issuer. Kubernetes refuses that; earlier Kuorum releases did not. */
function warnOfOwnIssuer(jwt: readonly JwtSettings[], values: FlagValues, flag: string, log: Log): void {
  for (const { issuer } of jwt.filter((each) => values.list('service-account-issuer').includes(each.issuer))) {
    const text = 'this issuer is also a --service-account-issuer, so it may accept revoked service account tokens';
    log.warn({ flag, issuer }, text);
  }
}

function checkChange(changed: AuthenticationSettings, initial: AuthenticationSettings): void {
  if (!isDeepStrictEqual(changed.anonymous, initial.anonymous)) throw new Error('anonymous: a change needs a restart');
}

function issuersFrom(
  values: FlagValues,
  given: ReadonlySet<string>,
  egress: Egress,
  log: Log,
): Pick<Authentication, 'jwt' | 'anonymous'> {
  const flag = 'authentication-config';
  const path = values.optional(flag);
  const anonymous = given.has('anonymous-auth') ? { enabled: values.boolean('anonymous-auth') } : undefined;
  if (path === undefined) {
    const jwt = oidcFrom(values);
    warnOfOwnIssuer(jwt, values, 'oidc-issuer-url', log);
    return { anonymous, ...(jwt.length > 0 && { jwt: () => jwt }) };
  }
  const read = (text: string): AuthenticationSettings => {
    const document = readYamlFile(text);
    const settings = readAuthenticationConfiguration(document);
    warnOfUnknownFields(flag, document, authenticationShape, log);
    warnOfOwnIssuer(settings.jwt, values, flag, log);
    for (const { destination } of settings.jwt) {
      if (destination === undefined || egress.knows(destination)) continue;
      throw new Error(`oidc: egress lookup for "${destination}" is not configured`);
    }
    return settings;
  };
  const file = new ReloadedFile({ flag, path, parse: read, checkChange, log });
  if ([...given].some((name) => name.startsWith('oidc-'))) {
    throw new UserError('authentication-config file and oidc-* flags are mutually exclusive');
  }
  if (anonymous !== undefined && file.value.anonymous !== undefined) {
    throw new UserError(
      '--anonymous-auth flag cannot be set when anonymous field is configured in authentication configuration file',
    );
  }
  return { anonymous: file.value.anonymous ?? anonymous, jwt: () => file.value.jwt };
}

export function authenticationFrom(
  values: FlagValues,
  given: ReadonlySet<string>,
  egress: Egress,
  log: Log,
): Authentication {
  const requestHeader = requestHeaderFrom(values);
  warnOfSharedCa(requestHeader, values, log);
  return {
    ...issuersFrom(values, given, egress, log),
    tokenWebhook: tokenWebhookFrom(values),
    bootstrapTokens: values.boolean('enable-bootstrap-token-auth'),
    requestHeader,
  };
}
