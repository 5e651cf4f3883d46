/** Review resources, such as TokenReview. They are never stored: a create returns the object with its status set. */
import { rfc3339, systemClock } from '../../base/clock.ts';
import { newBadRequest, newInvalid } from '../../api/meta/status.ts';
import type { TokenReviewSpec, UserInfo } from '../../api/types/authentication-v1.ts';
import type {
  SelfSubjectAccessReviewSpec,
  SelfSubjectRulesReviewSpec,
  SubjectAccessReviewSpec,
  SubjectAccessReviewStatus,
  SubjectRulesReviewStatus,
} from '../../api/types/authorization-v1.ts';
import type { PolicyRule } from '../../api/types/rbac-v1.ts';
import { localSubjectAccessReview } from '../../api/kinds/authorization/local-subject-access-review.ts';
import { selfSubjectAccessReview } from '../../api/kinds/authorization/self-subject-access-review.ts';
import { subjectAccessReview } from '../../api/kinds/authorization/subject-access-review.ts';
import type { Kind } from '../../api/kinds/kind.ts';
import type { Authorizer } from './authorizer.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { nonResourceRequest, type RequestInfo, resourceRequest } from '../request/request-info.ts';
import { withErrorLimit } from '../../api/meta/field-error.ts';
import type { User } from '../../api/meta/user.ts';
import { authenticated } from '../authentication/authentication-stage.ts';
import type { BearerAuthenticator } from '../authentication/bearer-authenticator.ts';
import { requestSelectors } from './selectors.ts';

/** Answers one kind of review. */
export interface ReviewEndpoint {
  readonly group: string;
  readonly resource: string;
  create(object: KubeObject, user: User): Promise<KubeObject>;
}

export interface ReviewOptions {
  readonly authorizer: Authorizer;
  readonly rulesFor: (user: User, namespace: string) => Promise<PolicyRule[]>;
  readonly tokens?: BearerAuthenticator;
}

const userInfo = (user: User): UserInfo => ({
  username: user.name,
  ...(user.uid === undefined ? {} : { uid: user.uid }),
  groups: [...user.groups],
  ...(user.extra === undefined
    ? {}
    : { extra: Object.fromEntries(Object.entries(user.extra).map(([key, values]) => [key, [...values]])) }),
});

/** Converts a review into the request that it asks about. */
function requestInfoOf(spec: SubjectAccessReviewSpec): RequestInfo {
  const asked = spec.resourceAttributes;
  if (asked === undefined) {
    return nonResourceRequest(spec.nonResourceAttributes?.verb ?? '', spec.nonResourceAttributes?.path ?? '');
  }
  return resourceRequest(asked.verb ?? '', {
    group: asked.group ?? '',
    version: asked.version || '*',
    resource: asked.resource ?? '',
    subresource: asked.subresource ?? '',
    namespace: asked.namespace ?? '',
    name: asked.name ?? '',
    ...requestSelectors(asked),
  });
}

async function decide(
  authorizer: Authorizer,
  user: User,
  spec: SubjectAccessReviewSpec,
): Promise<SubjectAccessReviewStatus> {
  const decision = await authorizer.authorize(user, requestInfoOf(spec));
  return {
    allowed: decision.allowed,
    ...(decision.denied === true && { denied: true }),
    ...(decision.reason === '' ? {} : { reason: decision.reason }),
    ...(decision.error !== undefined && { evaluationError: decision.error }),
  };
}

const specUser = (spec: SubjectAccessReviewSpec): User => ({
  name: spec.user ?? '',
  groups: spec.groups ?? [],
  ...(spec.uid === undefined ? {} : { uid: spec.uid }),
  ...(spec.extra === undefined ? {} : { extra: spec.extra }),
});

/** Throws if the review is invalid. As in kube-apiserver, the resulting Status has an empty `kind` in its details. */
function refuseInvalid({ validate }: Kind, object: KubeObject): void {
  const errors = withErrorLimit(() => validate?.(object) ?? []);
  if (errors.length > 0) throw newInvalid({ group: 'authorization.k8s.io', kind: '' }, '', errors);
}

function rulesStatus(rules: readonly PolicyRule[]): SubjectRulesReviewStatus {
  const status: SubjectRulesReviewStatus = { resourceRules: [], nonResourceRules: [], incomplete: false };
  for (const rule of rules) {
    if (rule.resources?.length) {
      const { verbs, apiGroups, resources, resourceNames } = rule;
      status.resourceRules.push({ verbs, apiGroups, resources, ...(resourceNames?.length ? { resourceNames } : {}) });
    }
    if (rule.nonResourceURLs?.length) {
      status.nonResourceRules.push({ verbs: rule.verbs, nonResourceURLs: rule.nonResourceURLs });
    }
  }
  return status;
}

/** Returns the typed spec. Decoding has already checked its schema. */
const specOf = <S>(object: KubeObject): Partial<S> => object['spec'] ?? {};

const authorizationReviews = ({ authorizer, rulesFor }: ReviewOptions): ReviewEndpoint[] => {
  const group = 'authorization.k8s.io';
  return [
    {
      group,
      resource: 'selfsubjectaccessreviews',
      async create(object, user) {
        const spec = specOf<SelfSubjectAccessReviewSpec>(object);
        refuseInvalid(selfSubjectAccessReview, object);
        return { ...object, status: await decide(authorizer, user, spec) };
      },
    },
    {
      group,
      resource: 'subjectaccessreviews',
      async create(object) {
        const spec = specOf<SubjectAccessReviewSpec>(object);
        refuseInvalid(subjectAccessReview, object);
        return { ...object, status: await decide(authorizer, specUser(spec), spec) };
      },
    },
    {
      group,
      resource: 'localsubjectaccessreviews',
      async create(object) {
        const spec = specOf<SubjectAccessReviewSpec>(object);
        refuseInvalid(localSubjectAccessReview, object);
        return { ...object, status: await decide(authorizer, specUser(spec), spec) };
      },
    },
    {
      group,
      resource: 'selfsubjectrulesreviews',
      async create(object, user) {
        const namespace = specOf<SelfSubjectRulesReviewSpec>(object).namespace ?? '';
        if (namespace === '') throw newBadRequest('no namespace on request');
        return { ...object, spec: {}, status: rulesStatus(await rulesFor(user, namespace)) };
      },
    },
  ];
};

const authenticationReviews = ({ tokens }: ReviewOptions): ReviewEndpoint[] => {
  const group = 'authentication.k8s.io';
  return [
    {
      group,
      resource: 'selfsubjectreviews',
      create: ({ apiVersion, kind }, user) => {
        const metadata = { creationTimestamp: rfc3339(systemClock.nowMs()) };
        return Promise.resolve({ apiVersion, kind, metadata, status: { userInfo: userInfo(user) } } as KubeObject);
      },
    },
    {
      group,
      resource: 'tokenreviews',
      async create(object) {
        const spec = specOf<TokenReviewSpec>(object);
        if (!spec.token) throw newBadRequest('token is required for TokenReview in authentication');
        const known = await tokens?.review(spec.token, spec.audiences ?? []);
        const status =
          known === undefined
            ? { user: {}, error: 'invalid bearer token' }
            : {
                authenticated: true,
                user: userInfo(authenticated(known.user)),
                ...(known.audiences.length > 0 && { audiences: known.audiences }),
              };
        return { ...object, status };
      },
    },
  ];
};

export const reviewEndpoints = (options: ReviewOptions): ReviewEndpoint[] => [
  ...authorizationReviews(options),
  ...authenticationReviews(options),
];
