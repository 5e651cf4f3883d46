/**
 * Reads an AuthenticationConfiguration (apiserver.config.k8s.io): issuers of JSON Web Tokens, and rules for anonymous
 * requests.
 */
import { fieldsOf, listOf, textOf } from '../../api/meta/configuration-fields.ts';
import type { AnonymousSettings } from './anonymous.ts';
import { CelExpression } from './cel-conditions.ts';
import type { JwtSettings, Mapping, ValidationRule } from './jwt-authenticator.ts';

export const signingAlgorithms = ['RS256', 'RS384', 'RS512', 'ES256', 'ES384', 'ES512', 'PS256', 'PS384', 'PS512'];
const versions = ['v1', 'v1beta1', 'v1alpha1'].map((version) => `apiserver.config.k8s.io/${version}`);
const issuersMax = 64;

export interface AuthenticationSettings {
  readonly jwt: readonly JwtSettings[];
  readonly anonymous: AnonymousSettings | undefined;
}

function required(value: unknown, path: string, why = ''): string {
  const text = textOf(value);
  if (text === '') throw new Error(`${path}: Required value${why === '' ? '' : `: ${why}`}`);
  return text;
}

function expressionAt(text: string, variable: string, path: string): CelExpression {
  try {
    return new CelExpression(text, variable);
  } catch (error) {
    throw new Error(`${path}: Invalid value: ${JSON.stringify(text)}: ${error instanceof Error ? error.message : ''}`, {
      cause: error,
    });
  }
}

/** Reads a mapping, which is either a claim or an expression. */
function mappingOf(value: unknown, path: string, isPrefixed: boolean): Mapping | undefined {
  const { claim, expression, prefix } = fieldsOf(value);
  if (claim && expression) throw new Error(`${path}: Invalid value: "": claim and expression can't both be set`);
  if (expression) {
    if (typeof prefix === 'string')
      throw new Error(`${path}.prefix: Invalid value: "${prefix}": prefix can't be set when expression is set`);
    return { expression: expressionAt(textOf(expression), 'claims', `${path}.expression`) };
  }
  if (!claim) return undefined;
  if (isPrefixed && typeof prefix !== 'string') {
    throw new Error(
      `${path}.prefix: Required value: prefix is required when claim is set. It can be set to an empty string to disable prefixing`,
    );
  }
  return { claim: textOf(claim), ...(isPrefixed && { prefix: textOf(prefix) }) };
}

function issuerUrl(value: unknown, path: string, taken: ReadonlySet<string>): string {
  const url = required(value, path, 'URL is required');
  const bad = (why: string): Error => new Error(`${path}: Invalid value: "${url}": ${why}`);
  if (!URL.canParse(url)) throw bad('not a URL');
  const { protocol, username, search, hash } = new URL(url);
  if (protocol !== 'https:') throw bad('URL scheme must be https');
  if (username !== '') throw bad('URL must not contain a username or password');
  if (search !== '') throw bad('URL must not contain a query');
  if (hash !== '') throw bad('URL must not contain a fragment');
  if (taken.has(url)) throw new Error(`${path}: Duplicate value: "${url}"`);
  return url;
}

function rulesOf(value: unknown, path: string, variable: 'claims' | 'user'): ValidationRule[] {
  return listOf(value).flatMap((rule, i) => {
    const { expression, message } = fieldsOf(rule);
    if (variable === 'claims' && !expression) return [];
    const at = `${path}[${i}].expression`;
    return [{ expression: expressionAt(required(expression, at), variable, at), message: textOf(message) }];
  });
}

/** Returns the required value of each claim. Throws if rules conflict, or if an expression has a `requiredValue`. */
function requiredClaimsOf(value: unknown, path: string): Map<string, string> {
  const claims = new Map<string, string>();
  for (const [i, { claim, requiredValue, expression }] of listOf(value).map(fieldsOf).entries()) {
    const at = `${path}[${i}]`;
    const name = expression ? textOf(claim) : required(claim, at, 'claim or expression is required');
    const wanted = textOf(requiredValue);
    if (claims.has(name) && claims.get(name) !== wanted) throw new Error(`${at}.claim: Duplicate value: "${name}"`);
    if (name !== '') claims.set(name, wanted);
    else if (wanted !== '') {
      throw new Error(`${at}.requiredValue: Invalid value: "${wanted}": may not be specified when expression is set`);
    }
  }
  return claims;
}

/** Accepts several audiences without a policy. Kubernetes refuses that, but earlier Kuorum releases allowed it. */
function checkAudiencePolicy(policy: unknown, audienceCount: number, path: string): void {
  if (!policy || policy === 'MatchAny') return;
  const allowed = audienceCount > 1 ? 'MatchAny for multiple audiences' : 'empty or MatchAny for single audience';
  throw new Error(`${path}: Invalid value: ${JSON.stringify(policy)}: audienceMatchPolicy must be ${allowed}`);
}

function extraOf(value: unknown, path: string): JwtSettings['extra'] {
  return listOf(value).map((each, i) => {
    const { key, valueExpression } = fieldsOf(each);
    const name = required(key, `${path}[${i}].key`);
    const bad = (why: string): Error => new Error(`${path}[${i}].key: Invalid value: "${name}": ${why}`);
    if (name !== name.toLowerCase()) throw bad('extra mapping key must be lowercase');
    if (!name.includes('/')) throw bad('must be a domain-prefixed path (such as "acme.io/foo")');
    if (/(^|\.)k(ubernete|8)s\.io\//.test(name)) {
      throw bad('k8s.io, kubernetes.io and their subdomains are reserved for Kubernetes use');
    }
    const at = `${path}[${i}].valueExpression`;
    return { key: name, expression: expressionAt(required(valueExpression, at), 'claims', at) };
  });
}

function destinationOf(value: unknown, path: string): Pick<JwtSettings, 'destination'> {
  const type = textOf(value);
  if (type === '') return {};
  if (type === 'controlplane' || type === 'cluster') return { destination: type };
  const why = 'egress selector must be either controlplane or cluster';
  throw new Error(`${path}: Invalid value: ${JSON.stringify(type)}: ${why}`);
}

function jwtOf(value: unknown, path: string, taken: Set<string>): JwtSettings {
  const { issuer, claimMappings, claimValidationRules, userValidationRules } = fieldsOf(value);
  const { url, discoveryURL, certificateAuthority, audiences, audienceMatchPolicy, egressSelectorType } =
    fieldsOf(issuer);
  const mappings = fieldsOf(claimMappings);
  const own = issuerUrl(url, `${path}.issuer.url`, taken);
  taken.add(own);
  const wanted = listOf(audiences).map(textOf);
  if (wanted.length === 0)
    throw new Error(`${path}.issuer.audiences: Required value: at least one jwt.issuer.audiences is required`);
  checkAudiencePolicy(audienceMatchPolicy, wanted.length, `${path}.issuer.audienceMatchPolicy`);
  const at = `${path}.claimMappings`;
  const username = mappingOf(mappings['username'], `${at}.username`, true);
  if (username === undefined) throw new Error(`${at}.username: Required value: claim or expression is required`);
  const discovery = textOf(discoveryURL);
  const groups = mappingOf(mappings['groups'], `${at}.groups`, true);
  const uid = mappingOf(mappings['uid'], `${at}.uid`, false);
  return {
    issuer: own,
    ...(discovery !== '' && { discoveryUrl: issuerUrl(discovery, `${path}.issuer.discoveryURL`, new Set([own])) }),
    ...(textOf(certificateAuthority) !== '' && { ca: textOf(certificateAuthority) }),
    ...destinationOf(egressSelectorType, `${path}.issuer.egressSelectorType`),
    audiences: wanted,
    algorithms: signingAlgorithms,
    username,
    ...(groups && { groups }),
    ...(uid && { uid }),
    extra: extraOf(mappings['extra'], `${at}.extra`),
    requiredClaims: requiredClaimsOf(claimValidationRules, `${path}.claimValidationRules`),
    claimRules: rulesOf(claimValidationRules, `${path}.claimValidationRules`, 'claims'),
    userRules: rulesOf(userValidationRules, `${path}.userValidationRules`, 'user'),
  };
}

function anonymousOf(value: unknown): AnonymousSettings | undefined {
  if (value === undefined || value === null) return undefined;
  const { enabled, conditions } = fieldsOf(value);
  const paths = listOf(conditions).map((condition) => textOf(fieldsOf(condition)['path']));
  if (enabled !== true && paths.length > 0) {
    throw new Error('anonymous.conditions: Invalid value: enabled should be set to true when conditions are defined');
  }
  return { enabled: enabled === true, ...(paths.length > 0 && { paths }) };
}

/** Parses the configuration. If it is invalid, throws an Error with Kubernetes' message. */
export function readAuthenticationConfiguration(document: unknown): AuthenticationSettings {
  const { apiVersion, kind, jwt, anonymous } = fieldsOf(document);
  if (kind !== 'AuthenticationConfiguration' || !versions.includes(textOf(apiVersion))) {
    throw new Error(`no kind "${textOf(kind)}" is registered for version "${textOf(apiVersion)}"`);
  }
  const all = listOf(jwt);
  if (all.length > issuersMax) throw new Error(`jwt: Too many: ${all.length}: must have at most ${issuersMax} items`);
  const taken = new Set<string>();
  return { jwt: all.map((each, i) => jwtOf(each, `jwt[${i}]`, taken)), anonymous: anonymousOf(anonymous) };
}
