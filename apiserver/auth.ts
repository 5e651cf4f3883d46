/** The entry point that builds the server's authentication and authorization from a few options. */
import type { Features } from '../api/schema/features.ts';
import { silentLog, type Log } from '../base/log.ts';
import { clientPemNow } from '../base/crypto/client-pem.ts';
import { systemClock } from '../base/clock.ts';
import type { AdmissionPlugin } from './objects/admission-plugin.ts';
import { auditStage, failedAuthenticationAudit } from './audit/audit-stage.ts';
import type { Authenticator } from './authentication/authenticator.ts';
import type { Authorizer } from './authorization/authorizer.ts';
import type { ObjectStore } from './objects/object-store.ts';
import type { PostStartHook } from './bootstrap/post-start-hook.ts';
import type { Stage } from './request/stage.ts';
import type { ServingTls } from './transport/serving-tls.ts';
import type { Egress } from './egress/egress.ts';
import { anonymousPolicy } from './authentication/anonymous.ts';
import { authenticationStage } from './authentication/authentication-stage.ts';
import { authorizationStage } from './authorization/authorization-stage.ts';
import { authorizersDefault, ConfiguredAuthorizer } from './authorization/authorizers.ts';
import { BootstrapTokenAuthenticator } from './authentication/bootstrap-token-authenticator.ts';
import { BearerAuthenticator, forAudiences, type TokenAuthenticator } from './authentication/bearer-authenticator.ts';
import { bootstrapHooks } from './authorization/bootstrap-policy.ts';
import { authoritiesOf } from './authentication/certificate-chain.ts';
import { escalationAdmission } from './authorization/escalation-admission.ts';
import { EscalationGuard } from './authorization/escalation-guard.ts';
import { impersonationStage } from './authorization/impersonation-stage.ts';
import { JwtIssuers } from './authentication/jwt-issuers.ts';
import type { NodePaths } from './authorization/node-paths.ts';
import { tokenTrackingHook } from './authentication/legacy-token-tracking.ts';
import { StoredPolicySource } from './authorization/policy-reader.ts';
import { RbacAuthorizer } from './authorization/rbac-authorizer.ts';
import { stripIdentityHeaders, RequestHeaderAuthenticator } from './authentication/request-header-authenticator.ts';
import { type ReviewEndpoint, reviewEndpoints } from './authorization/reviews.ts';
import { ServiceAccountTokens } from './authentication/service-account-tokens.ts';
import { TokenFile } from './authentication/token-file.ts';
import { healthAuthorizer, privilegedAuthorizer, UnionAuthorizer } from './authorization/union-authorizer.ts';
import { WebhookTokenAuthenticator } from './authentication/webhook-token-authenticator.ts';
import { X509Authenticator } from './authentication/x509-authenticator.ts';
import type { AuthSettings } from './authorization/auth-settings.ts';

export interface AuthOptions extends AuthSettings {
  readonly store: ObjectStore;
  readonly nowMs: () => number;
  readonly egress: Egress;
  readonly tls?: Pick<ServingTls, 'latest'>;
  readonly serves: (group: string, resource: string) => boolean;
  readonly features?: Features;
  /** tells the Node authorizer which objects a node's pods need; without it, no object counts as related to a node */
  readonly nodePaths?: NodePaths;
  readonly log?: Log;
  /** the priority and fairness stage, which queues requests after authentication and before authorization */
  readonly fairness?: Stage;
}

export interface Auth {
  readonly authenticators: readonly Authenticator[];
  readonly authorizer: Authorizer;
  /** the request stages from authentication to authorization, in order, including audit and fairness */
  readonly stages: readonly Stage[];
  readonly reviews: readonly ReviewEndpoint[];
  readonly hooks: readonly PostStartHook[];
  /** answers POST serviceaccounts/{name}/token; its routes publish the issuer's keys */
  readonly serviceAccountTokens: ServiceAccountTokens | undefined;
  /** prevents users from granting permissions that they lack */
  readonly admission: readonly AdmissionPlugin[];
  readonly escalationGuard: EscalationGuard;
}

const noPaths: NodePaths = { has: () => Promise.resolve(false) };

function tokensOfAccounts(options: AuthOptions): ServiceAccountTokens | undefined {
  const { store, nowMs, serviceAccounts, audiences } = options;
  if (serviceAccounts === undefined) return undefined;
  return new ServiceAccountTokens({ store, nowMs, ...(audiences && { audiences }), ...serviceAccounts });
}

/** The clock for cached webhook responses. It is monotonic, so that a wall clock jump does not affect their expiry. */
const cacheTimeMs = (): number => systemClock.monotonicMs();

function certificateAuthenticators(options: AuthOptions): Authenticator[] {
  const { requestHeader, clientCa, kubeletClient, nowMs, tls } = options;
  const found: Authenticator[] = [];
  if (requestHeader !== undefined) {
    found.push(new RequestHeaderAuthenticator(requestHeader, nowMs, () => tls?.latest?.()?.requestHeaderCa));
  }
  // TLS also accepts certificates from a front proxy's CA, so check that a user's certificate is from the client CA
  if (clientCa !== undefined) {
    const authorities = requestHeader && (() => authoritiesOf(tls?.latest?.()?.clientCa ?? clientCa));
    found.push(new X509Authenticator(nowMs, authorities, () => kubeletClient && clientPemNow(kubeletClient).cert));
  }
  return found;
}

const ownAudiences = ({ audiences = [] }: AuthOptions, accounts: ServiceAccountTokens | undefined): readonly string[] =>
  accounts?.audiences ?? audiences;

/**
 * Returns the token authenticators in the order in which they are tried. Those that call no other server come first.
 */
function tokenKinds(options: AuthOptions, accounts: ServiceAccountTokens | undefined): TokenAuthenticator[] {
  const { tokenFile, store, nowMs, egress, bootstrapTokens, jwt, tokenWebhook } = options;
  const kinds: TokenAuthenticator[] = [];
  const audiences = ownAudiences(options, accounts);
  const add = (kind: TokenAuthenticator): void => void kinds.push(forAudiences(audiences, kind));
  if (tokenFile !== undefined) add(new TokenFile(tokenFile.text, tokenFile.name, options.log));
  if (accounts !== undefined) kinds.push(accounts);
  if (bootstrapTokens === true) add(new BootstrapTokenAuthenticator(store, nowMs));
  if (jwt !== undefined) add(new JwtIssuers(jwt, nowMs, egress));
  if (tokenWebhook !== undefined)
    kinds.push(new WebhookTokenAuthenticator(tokenWebhook, audiences, cacheTimeMs, egress));
  return kinds;
}

export function createAuth(options: AuthOptions): Auth {
  const { log = silentLog } = options;
  const serviceAccountTokens = tokensOfAccounts(options);
  const tokens = new BearerAuthenticator(
    tokenKinds(options, serviceAccountTokens),
    log,
    ownAudiences(options, serviceAccountTokens),
  );
  const authenticators: Authenticator[] = [...certificateAuthenticators(options), tokens];
  const policy = new StoredPolicySource(options.store);
  const rbac = new RbacAuthorizer(policy);
  const settings = options.authorizers ?? ((): typeof authorizersDefault => authorizersDefault);
  const nodePaths = options.nodePaths ?? noPaths;
  const configured = new ConfiguredAuthorizer({
    settings,
    rbac,
    nowMs: cacheTimeMs,
    log,
    nodePaths,
    egress: options.egress,
  });
  const authorizer = new UnionAuthorizer([healthAuthorizer, privilegedAuthorizer, configured]);
  const audit = options.audit && { ...options.audit, nowMs: options.nowMs };
  const stripHeadersStage = options.requestHeader && stripIdentityHeaders(options.requestHeader);
  const escalationGuard = new EscalationGuard({ authorizer, rbac, policy });
  return {
    authenticators,
    authorizer,
    stages: [
      ...(audit === undefined ? [] : [failedAuthenticationAudit(audit)]),
      authenticationStage(authenticators, anonymousPolicy(options.anonymous, options.bootstrapTokens)),
      ...(stripHeadersStage === undefined ? [] : [stripHeadersStage]),
      ...(audit === undefined ? [] : [auditStage(audit)]),
      impersonationStage(authorizer, options.features?.has('ConstrainedImpersonation')),
      ...(options.fairness === undefined ? [] : [options.fairness]),
      authorizationStage(authorizer),
    ],
    reviews: reviewEndpoints({ authorizer, rulesFor: (user, namespace) => rbac.rulesFor(user, namespace), tokens }),
    hooks: [
      ...bootstrapHooks(options.serves, options.features, () => policy.markWritten()),
      ...(serviceAccountTokens === undefined ? [] : [tokenTrackingHook(options.nowMs)]),
    ],
    serviceAccountTokens,
    admission: [escalationAdmission(escalationGuard)],
    escalationGuard,
  };
}
