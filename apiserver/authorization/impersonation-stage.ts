import { newBadRequest } from '../../api/meta/status.ts';
import type { Authorizer } from './authorizer.ts';
import type { RequestContext } from '../request/request-context.ts';
import type { RequestInfo } from '../request/request-info.ts';
import type { Stage } from '../request/stage.ts';
import type { User } from '../../api/meta/user.ts';
import { anonymousUser, authenticatedGroup, unauthenticatedGroup } from '../authentication/authentication-stage.ts';
import { forbidden } from './authorization-stage.ts';
import { headerValues } from '../authentication/header-values.ts';

const serviceAccountPrefix = 'system:serviceaccount:';

const listHeader = (ctx: RequestContext, name: string): string[] =>
  headerValues(ctx, name).filter((text) => text !== '');

interface Wanted {
  readonly name: string;
  readonly uid: string;
  readonly groups: string[];
  readonly extra: Record<string, string[]>;
}

/** Decodes percent-encoding. Like Kubernetes, returns invalid text unchanged. */
function unescaped(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

function wantedUser(ctx: RequestContext): Wanted | undefined {
  if (!Object.keys(ctx.headers).some((header) => header.startsWith('impersonate-'))) return undefined;
  const [name = ''] = listHeader(ctx, 'impersonate-user');
  const [uid = ''] = listHeader(ctx, 'impersonate-uid');
  const groups = listHeader(ctx, 'impersonate-group');
  const prefix = 'impersonate-extra-';
  const extras = Object.keys(ctx.headers).filter((header) => header.startsWith(prefix));
  // use fromEntries, so that `__proto__` is an ordinary key
  const extra = Object.fromEntries(
    extras.map((header) => [unescaped(header.slice(prefix.length)), listHeader(ctx, header)]),
  );
  if (name === '') {
    if (uid !== '' || groups.length > 0 || Object.keys(extra).length > 0) {
      throw newBadRequest('requested impersonation of groups, uid or extra without impersonating a user');
    }
    return undefined;
  }
  return { name, uid, groups, extra };
}

type Impersonated = Pick<RequestInfo, 'resource'> &
  Partial<Pick<RequestInfo, 'group' | 'subresource' | 'namespace' | 'name'>>;

const impersonate = (path: string, impersonated: Impersonated): RequestInfo => ({
  isResourceRequest: true,
  verb: 'impersonate',
  path,
  group: '',
  version: 'v1',
  subresource: '',
  namespace: '',
  name: '',
  ...impersonated,
});

/** Returns the namespace and name of a service account. Other users with the same prefix do not get its groups. */
function serviceAccountOf(user: string): { namespace: string; name: string } | undefined {
  if (!user.startsWith(serviceAccountPrefix)) return undefined;
  const [namespace, name, ...rest] = user.slice(serviceAccountPrefix.length).split(':');
  return namespace && name && rest.length === 0 ? { namespace, name } : undefined;
}

/** The permissions that the real user needs, one for each impersonated attribute. */
function questions(path: string, wanted: Wanted): RequestInfo[] {
  const authentication = 'authentication.k8s.io';
  const account = serviceAccountOf(wanted.name);
  const user: Impersonated = account
    ? { resource: 'serviceaccounts', ...account }
    : { resource: 'users', name: wanted.name };
  const impersonated: Impersonated[] = [user, ...wanted.groups.map((name) => ({ resource: 'groups', name }))];
  if (wanted.uid !== '') impersonated.push({ group: authentication, resource: 'uids', name: wanted.uid });
  for (const [subresource, values] of Object.entries(wanted.extra)) {
    for (const name of values) impersonated.push({ group: authentication, resource: 'userextras', subresource, name });
  }
  return impersonated.map((one) => impersonate(path, one));
}

function groupsOf(wanted: Wanted): string[] {
  if (wanted.name === anonymousUser.name) return [...new Set([...wanted.groups, unauthenticatedGroup])];
  const groups = [...wanted.groups];
  const account = serviceAccountOf(wanted.name);
  if (groups.length === 0 && account) {
    groups.push('system:serviceaccounts', `system:serviceaccounts:${account.namespace}`);
  }
  return [...new Set([...groups, authenticatedGroup])];
}

/** Handles `kubectl --as=…`: the request runs as another user, if the real one may impersonate each part of that identity. */
export const impersonationStage =
  (authorizer: Authorizer): Stage =>
  async (ctx, next) => {
    const wanted = wantedUser(ctx);
    const real = ctx.user;
    if (wanted !== undefined && real !== undefined) {
      for (const question of questions(ctx.info.path, wanted)) {
        const decision = await authorizer.authorize(real, question);
        if (!decision.allowed) throw forbidden(real, question, decision.reason);
      }
      const user: User = {
        name: wanted.name,
        groups: groupsOf(wanted),
        ...(wanted.uid === '' ? {} : { uid: wanted.uid }),
        ...(Object.keys(wanted.extra).length === 0 ? {} : { extra: wanted.extra }),
      };
      ctx.user = user;
      ctx.audit?.impersonates(user);
    }
    await next();
  };
