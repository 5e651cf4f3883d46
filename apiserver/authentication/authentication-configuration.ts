/**
 * Reads an AuthenticationConfiguration (apiserver.config.k8s.io): issuers of JSON Web Tokens, and rules for anonymous
 * requests.
 */
import { authenticationShape } from '../../api/meta/configuration-shapes.ts';
import { checkCertificates } from '../../base/crypto/check-certificates.ts';
import { expectKind } from '../../api/codec/expect-kind.ts';
import { decodeShape, type Decoded } from '../../base/json-shape.ts';
import { withErrorPrefix } from '../../base/with-error-prefix.ts';
import type { AnonymousSettings } from './anonymous.ts';
import { CelExpression } from './cel-conditions.ts';
import type { JwtSettings, Mapping, ValidationRule } from './jwt-authenticator.ts';

export const signingAlgorithms = ['RS256', 'RS384', 'RS512', 'ES256', 'ES384', 'ES512', 'PS256', 'PS384', 'PS512'];
const versions = ['v1', 'v1beta1', 'v1alpha1'].map((version) => `apiserver.config.k8s.io/${version}`);
const issuersMax = 64;

type Configuration = Required<Decoded<typeof authenticationShape>>;
type Jwt = Configuration['jwt'][number];
type Mappings = NonNullable<Jwt['claimMappings']>;
type Rules = NonNullable<Jwt['claimValidationRules']>;

export interface AuthenticationSettings {
  readonly jwt: readonly JwtSettings[];
  readonly anonymous: AnonymousSettings | undefined;
}

function required(text: string | undefined, path: string, why = ''): string {
  if (!text) throw new Error(`${path}: Required value${why === '' ? '' : `: ${why}`}`);
  return text;
}

/** Reads a mapping, which is either a claim or an expression. */
function mappingOf(value: Mappings['username'], path: string, isPrefixed: boolean): Mapping | undefined {
  const { claim, expression, prefix } = value ?? {};
  if (claim && expression) throw new Error(`${path}: Invalid value: "": claim and expression can't both be set`);
  if (expression) {
    if (prefix !== undefined)
      throw new Error(`${path}.prefix: Invalid value: "${prefix}": prefix can't be set when expression is set`);
    return { expression: new CelExpression(expression, 'claims', 'any', `${path}.expression`) };
  }
  if (!claim) return undefined;
  if (isPrefixed && prefix === undefined) {
    throw new Error(
      `${path}.prefix: Required value: prefix is required when claim is set. It can be set to an empty string to disable prefixing`,
    );
  }
  return { claim, ...(isPrefixed && { prefix }) };
}

function issuerUrl(value: string | undefined, path: string, taken: ReadonlySet<string>): string {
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

function rulesOf(rules: Rules, path: string, variable: 'claims' | 'user'): ValidationRule[] {
  return rules.flatMap(({ expression, message = '' }, i) => {
    if (variable === 'claims' && !expression) return [];
    const at = `${path}[${i}].expression`;
    return [{ expression: new CelExpression(required(expression, at), variable, 'bool', at), message }];
  });
}

/** Returns the required value of each claim. Throws if rules conflict, or if an expression has a `requiredValue`. */
function requiredClaimsOf(rules: Rules, path: string): Map<string, string> {
  const claims = new Map<string, string>();
  for (const [i, { claim = '', requiredValue: wanted = '', expression }] of rules.entries()) {
    const at = `${path}[${i}]`;
    const name = expression ? claim : required(claim, at, 'claim or expression is required');
    if (claims.has(name) && claims.get(name) !== wanted) throw new Error(`${at}.claim: Duplicate value: "${name}"`);
    if (name !== '') claims.set(name, wanted);
    else if (wanted !== '') {
      throw new Error(`${at}.requiredValue: Invalid value: "${wanted}": may not be specified when expression is set`);
    }
  }
  return claims;
}

/** Throws for an unknown policy. Kubernetes requires one for several audiences, but Kuorum has never done so. */
function checkAudiencePolicy(policy: string | undefined, audienceCount: number, path: string): void {
  if (!policy || policy === 'MatchAny') return;
  const allowed = audienceCount > 1 ? 'MatchAny for multiple audiences' : 'empty or MatchAny for single audience';
  throw new Error(`${path}: Invalid value: ${JSON.stringify(policy)}: audienceMatchPolicy must be ${allowed}`);
}

function extraOf(extra: Mappings['extra'], path: string): JwtSettings['extra'] {
  return (extra ?? []).map(({ key, valueExpression }, i) => {
    const name = required(key, `${path}[${i}].key`);
    const bad = (why: string): Error => new Error(`${path}[${i}].key: Invalid value: "${name}": ${why}`);
    if (name !== name.toLowerCase()) throw bad('extra mapping key must be lowercase');
    if (!name.includes('/')) throw bad('must be a domain-prefixed path (such as "acme.io/foo")');
    if (/(^|\.)k(ubernete|8)s\.io\//.test(name)) {
      throw bad('k8s.io, kubernetes.io and their subdomains are reserved for Kubernetes use');
    }
    const at = `${path}[${i}].valueExpression`;
    return { key: name, expression: new CelExpression(required(valueExpression, at), 'claims', 'any', at) };
  });
}

function destinationOf(type: string | undefined, path: string): Pick<JwtSettings, 'destination'> {
  if (!type) return {};
  if (type === 'controlplane' || type === 'cluster') return { destination: type };
  const why = 'egress selector must be either controlplane or cluster';
  throw new Error(`${path}: Invalid value: ${JSON.stringify(type)}: ${why}`);
}

function jwtOf(jwt: Jwt, path: string, taken: Set<string>): JwtSettings {
  const { issuer = {}, claimMappings: mappings = {}, claimValidationRules = [], userValidationRules = [] } = jwt;
  const { url, discoveryURL, certificateAuthority, audiences = [], audienceMatchPolicy, egressSelectorType } = issuer;
  const own = issuerUrl(url, `${path}.issuer.url`, taken);
  taken.add(own);
  if (audiences.length === 0)
    throw new Error(`${path}.issuer.audiences: Required value: at least one jwt.issuer.audiences is required`);
  checkAudiencePolicy(audienceMatchPolicy, audiences.length, `${path}.issuer.audienceMatchPolicy`);
  const at = `${path}.claimMappings`;
  const username = mappingOf(mappings.username, `${at}.username`, true);
  if (username === undefined) throw new Error(`${at}.username: Required value: claim or expression is required`);
  const groups = mappingOf(mappings.groups, `${at}.groups`, true);
  const uid = mappingOf(mappings.uid, `${at}.uid`, false);
  return {
    issuer: own,
    ...(discoveryURL && { discoveryUrl: issuerUrl(discoveryURL, `${path}.issuer.discoveryURL`, new Set([own])) }),
    ...(certificateAuthority && {
      ca: withErrorPrefix(`${path}.issuer.certificateAuthority`, () => checkCertificates(certificateAuthority)),
    }),
    ...destinationOf(egressSelectorType, `${path}.issuer.egressSelectorType`),
    audiences,
    algorithms: signingAlgorithms,
    username,
    ...(groups && { groups }),
    ...(uid && { uid }),
    extra: extraOf(mappings.extra, `${at}.extra`),
    requiredClaims: requiredClaimsOf(claimValidationRules, `${path}.claimValidationRules`),
    claimRules: rulesOf(claimValidationRules, `${path}.claimValidationRules`, 'claims'),
    userRules: rulesOf(userValidationRules, `${path}.userValidationRules`, 'user'),
  };
}

function anonymousOf({ enabled = false, conditions = [] }: Configuration['anonymous']): AnonymousSettings {
  const paths = conditions.map(({ path = '' }) => path);
  if (!enabled && paths.length > 0) {
    throw new Error('anonymous.conditions: Invalid value: enabled should be set to true when conditions are defined');
  }
  return { enabled, ...(paths.length > 0 && { paths }) };
}

/** Parses the configuration. If it is invalid, throws an Error with Kubernetes' message. */
export function readAuthenticationConfiguration(document: unknown): AuthenticationSettings {
  const { apiVersion = '', kind = '', jwt: all = [], anonymous } = decodeShape(document, authenticationShape);
  expectKind({ apiVersion, kind }, 'AuthenticationConfiguration', versions);
  if (all.length > issuersMax) throw new Error(`jwt: Too many: ${all.length}: must have at most ${issuersMax} items`);
  const taken = new Set<string>();
  return { jwt: all.map((each, i) => jwtOf(each, `jwt[${i}]`, taken)), anonymous: anonymous && anonymousOf(anonymous) };
}
