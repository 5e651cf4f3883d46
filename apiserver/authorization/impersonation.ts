/** Pure functions that compute the permissions needed to impersonate a user, and the resulting identity. */
import { isDns1123Label, isDns1123Subdomain } from '../../api/meta/names.ts';
import { serviceAccountGroups, type User } from '../../api/meta/user.ts';
import { domainPrefixedPath } from '../../api/validation/field-checks.ts';
import { anonymousUser, authenticatedGroup, unauthenticatedGroup } from '../authentication/authentication-stage.ts';
import { type RequestInfo, resourceRequest } from '../request/request-info.ts';
import { privilegedGroup } from './union-authorizer.ts';

/** The identity in the headers `Impersonate-…`. */
export interface RequestedIdentity {
  readonly name: string;
  readonly uid: string;
  readonly groups: readonly string[];
  readonly extra: Readonly<Record<string, string[]>>;
}

/**
 * One impersonation mode. The request runs as `user` if the real user passes all authorization checks in `questions`.
 */
export interface Impersonation {
  readonly questions: readonly RequestInfo[];
  readonly user: User;
}

type Part = Pick<RequestInfo, 'resource' | 'name'> & Partial<Pick<RequestInfo, 'group' | 'subresource' | 'namespace'>>;

const authentication = 'authentication.k8s.io';
const nodeNameKey = 'authentication.kubernetes.io/node-name';

const accessCheckOf = (verb: string, part: Part): RequestInfo => resourceRequest(verb, { version: 'v1', ...part });

/**
 * Returns the namespace and name in a service account's user name. Returns undefined if either is invalid, so that a
 * malformed name does not get the `system:serviceaccounts` groups.
 */
function serviceAccountOf(user: string): { namespace: string; name: string } | undefined {
  const [, namespace = '', name = ''] = /^system:serviceaccount:([^:]*):([^:]*)$/.exec(user) ?? [];
  const isValid = isDns1123Label(namespace).length === 0 && isDns1123Subdomain(name).length === 0;
  return isValid ? { namespace, name } : undefined;
}

function nodeOf(user: string): string | undefined {
  const [, name = ''] = /^system:node:(.*)$/.exec(user) ?? [];
  return isDns1123Subdomain(name).length === 0 ? name : undefined;
}

/** Splits the identity into user, uid, groups and extra values. Impersonating each needs a separate permission. */
function partsOf({ name: user, uid, groups, extra }: RequestedIdentity): Part[] {
  const account = serviceAccountOf(user);
  const parts: Part[] = [account ? { resource: 'serviceaccounts', ...account } : { resource: 'users', name: user }];
  if (uid !== '') parts.push({ group: authentication, resource: 'uids', name: uid });
  for (const name of groups) parts.push({ resource: 'groups', name });
  for (const [subresource, values] of Object.entries(extra)) {
    for (const name of values) parts.push({ group: authentication, resource: 'userextras', subresource, name });
  }
  return parts;
}

function userOf({ name, uid, extra, groups: named }: RequestedIdentity): User {
  const account = named.length === 0 ? serviceAccountOf(name) : undefined;
  const groups = account ? serviceAccountGroups(account.namespace) : [...named];
  const isUnknown = name === anonymousUser.name || groups.includes(unauthenticatedGroup);
  const implied = isUnknown ? unauthenticatedGroup : authenticatedGroup;
  if (!groups.includes(implied)) groups.push(implied);
  return { name, groups, ...(uid !== '' && { uid }), ...(Object.keys(extra).length > 0 && { extra }) };
}

/** Unconstrained impersonation: with the verb `impersonate`, a user gets all permissions of the requested identity. */
export const fullImpersonation = (wanted: RequestedIdentity): Impersonation => ({
  questions: partsOf(wanted).map((part) => accessCheckOf('impersonate', part)),
  user: userOf(wanted),
});

const isPlainUserInfo = ({ groups, extra }: RequestedIdentity): boolean =>
  !groups.includes('') &&
  !groups.includes(privilegedGroup) &&
  Object.entries(extra).every(
    ([key, values]) => key === key.toLowerCase() && domainPrefixedPath('', key).length === 0 && !values.includes(''),
  );

/** If an identity has at least this many groups or extra values, one check for the name `*` is tried first. */
const manyParts = 4;

/**
 * Returns the alternative sets of permissions to check: the exact parts, and variants with `*` in place of many groups,
 * many extra values, or both.
 */
function withWildcards(parts: readonly Part[]): Part[][] {
  let choices = [[...parts]];
  const wildcards: Part[] = [
    { resource: 'groups', name: '*' },
    { resource: 'userextras', subresource: '*', name: '*' },
  ];
  for (const wildcard of wildcards) {
    const isOther = ({ resource }: Part): boolean => resource !== wildcard.resource;
    if (parts.length - parts.filter(isOther).length < manyParts) continue;
    choices = choices.flatMap((choice) => [[...choice.filter(isOther), wildcard], choice]);
  }
  return choices;
}

/**
 * Returns the constrained impersonation modes that apply to this identity.
 * Each needs the verb `impersonate:MODE` for the identity, and `impersonate-on:MODE:VERB` for the request.
 */
export function constrainedImpersonations(
  real: User,
  wanted: RequestedIdentity,
  request: RequestInfo,
): Impersonation[] {
  const inMode = (mode: string, parts: readonly Part[], identity = wanted): Impersonation => ({
    questions: [
      { ...request, verb: `impersonate-on:${mode}:${request.verb}` },
      ...parts.map((part) => accessCheckOf(`impersonate:${mode}`, { ...part, group: authentication })),
    ],
    user: userOf(identity),
  });
  const parts = partsOf(wanted);
  const node = nodeOf(wanted.name);
  if (node === undefined && serviceAccountOf(wanted.name) === undefined) {
    return isPlainUserInfo(wanted) ? withWildcards(parts).map((choice) => inMode('user-info', choice)) : [];
  }
  // a node or service account can be impersonated only by name, without groups, uid or extra values
  if (parts.length > 1) return [];
  if (node === undefined) return [inMode('serviceaccount', parts)];
  const asNode = { ...wanted, groups: ['system:nodes'] };
  const arbitrary = inMode('arbitrary-node', [{ resource: 'nodes', name: node }], asNode);
  const ownNodes = real.extra?.[nodeNameKey] ?? [];
  const runsThere = serviceAccountOf(real.name) !== undefined && ownNodes.length === 1 && ownNodes[0] === node;
  return runsThere ? [inMode('associated-node', [{ resource: 'nodes', name: '*' }], asNode), arbitrary] : [arbitrary];
}
