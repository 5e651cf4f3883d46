import type { RequestHeaderSettings } from '../authentication/request-header-authenticator.ts';
import type { KubeletClientSettings } from '../kubelet/kubelet-connections.ts';
import type { AnonymousSettings } from '../authentication/anonymous.ts';
import type { ServiceAccountKeys } from '../authentication/service-account-tokens.ts';
import type { JwtSettings } from '../authentication/jwt-authenticator.ts';
import type { TokenWebhookSettings } from '../authentication/webhook-token-authenticator.ts';
import type { AuthorizerSetting } from './authorizers.ts';
import type { AuditPolicy } from '../audit/audit-policy.ts';
import type { AuditSink } from '../audit/audit-record.ts';

/** An API server's options for authentication and authorization. Keys and certificates are PEM. */
export interface AuthSettings {
  /** the CA that verifies client certificates; without it, certificate authentication is off */
  readonly clientCa?: string;
  /** a front proxy that authenticates users; without it, identity headers such as X-Remote-User are ignored */
  readonly requestHeader?: RequestHeaderSettings;
  /**
   * how to connect to kubelets, for logs and similar requests; by default, the API server uses the address in the
   * node's status and sends no client certificate
   */
  readonly kubeletClient?: KubeletClientSettings;
  /** default: anonymous requests can read only the health and version endpoints */
  readonly anonymous?: AnonymousSettings;
  /** the content of a token file, as in --token-auth-file */
  readonly tokenFile?: { readonly text: string; readonly name: string };
  /** the keys for service account tokens; without them, such tokens are neither issued nor accepted */
  readonly serviceAccounts?: ServiceAccountKeys;
  /** the token audiences that this server accepts; default: the issuer of service account tokens */
  readonly audiences?: readonly string[];
  /** returns the external JWT issuers; it must return a new array whenever they change */
  readonly jwt?: () => readonly JwtSettings[];
  /** another server that checks tokens */
  readonly tokenWebhook?: TokenWebhookSettings;
  /** accepts bootstrap tokens from Secrets in kube-system */
  readonly bootstrapTokens?: boolean;
  /** returns the authorizers in order (default: Node, RBAC); it must return a new array whenever they change */
  readonly authorizers?: () => readonly AuthorizerSetting[];
  /** the audit policy and its sink; without it, there is no audit log */
  readonly audit?: { readonly policy: AuditPolicy; readonly sink: AuditSink };
}
