/** The values of etcd's authentication flags. */
export interface AuthOptions {
  /** --auth-token: `simple`, or `jwt,sign-method=…,pub-key=FILE,priv-key=FILE,ttl=10m`; '' accepts no tokens */
  readonly token?: string;
  /** --auth-token-ttl, for simple tokens; 300 s if absent or 0 */
  readonly tokenTtlMs?: number;
  /** --bcrypt-cost, 4 to 31; default 10 */
  readonly bcryptCost?: number;
  /** --client-cert-auth: callers without a token are identified by the common name in their certificate */
  readonly trustCommonName?: boolean;
}
