import type { ServedApi } from './registry/enablement.ts';
import type { AdmissionServices, PluginChoice } from './admission/plugins.ts';
import type { Log } from '../base/log.ts';
import type { ClientPem } from '../base/crypto/client-pem.ts';
import type { Transformers } from './storage/encryption/encryption-configuration.ts';
import type { Egress } from './egress/egress.ts';
import type { EtcdClient } from './storage/etcd-client.ts';
import type { EtcdTransport } from './storage/etcd-transport.ts';
import type { ServingTls } from './transport/serving-tls.ts';
import type { AuthSettings } from './authorization/auth-settings.ts';

/**
 * The options of an API server. Keys and certificates are PEM.
 * Names and defaults follow kube-apiserver's flags unless noted.
 */
export interface ApiServerOptions extends AuthSettings, ServedApi {
  /** the URLs of the store's members. The first is the member in this server's replica */
  readonly etcdServers: readonly string[];
  /** returns the store's current URLs, for failover to another member. Set it if the store's members can change */
  readonly currentEtcdServers?: () => readonly string[];
  readonly etcdTls?: ClientPem;
  /** returns an in-process transport to the first of `etcdServers`; by default all members are reached by gRPC */
  readonly ownMember?: () => EtcdTransport;
  /** default `/registry` */
  readonly etcdPrefix?: string;
  /** replaces etcdServers in tests */
  readonly etcdClient?: EtcdClient;
  /** returns the current encryption settings, which can change while the server runs; absent for no encryption */
  readonly encryption?: () => Transformers;
  /** default 127.0.0.1 */
  readonly bindAddress?: string;
  /** 0 for any free port */
  readonly securePort: number;
  /** the host name that discovery documents show; by default the server's address */
  readonly externalHostname?: string;
  /** the header Strict-Transport-Security of every response; default none */
  readonly strictTransportSecurity?: string;
  /** the maximum number of concurrent requests on one HTTP/2 connection; default 1,000 */
  readonly streamsPerConnection?: number;
  /** the address for clients and for the endpoints of the Service `kubernetes`; by default the server's address */
  readonly advertiseAddress?: string;
  /** the port to advertise instead of the server's own, if several servers are behind one load balancer */
  readonly advertisePort?: number;
  readonly tls: ServingTls;
  /** the front proxy's client certificate, so that extension API servers trust the user headers of proxied requests */
  readonly proxyClient?: ClientPem;
  /** true to pass redirects of extension API servers to clients; by default clients get 502 */
  readonly forwardsAggregatedRedirects?: boolean;
  /** one CIDR, or one for each IP family, separated by a comma; default 10.96.0.0/16 */
  readonly serviceClusterIpRange?: string;
  /** the cluster's range of pod addresses; by default the server uses each Node's `spec.podCIDRs` */
  readonly podCidr?: string;
  /** opens outgoing connections. By default the server creates its own; pass one to share it with other code */
  readonly egress?: Egress;
  /** the inclusive range of node ports; default 30000 to 32767 */
  readonly serviceNodePorts?: { readonly first: number; readonly last: number };
  /** which admission plugins to enable or disable, and settings for some plugins */
  readonly admission?: PluginChoice & Pick<AdmissionServices, 'podSecurity' | 'tolerationSeconds' | 'manifests'>;
  /** the limits on requests in flight; by default API Priority and Fairness with 400 + 200 seats */
  readonly limits?: {
    readonly readsMax: number;
    readonly changesMax: number;
    /** if false, only `readsMax` and `changesMax` apply, and excess requests are refused instead of queued */
    readonly fairness: boolean;
  };
  /** the timeout for requests that are not streams; default 60 s */
  readonly requestTimeoutMs?: number;
  /** a watch ends after a random time between this value and twice this value, or never if 0; default 1800 s */
  readonly watchSecondsMin?: number;
  /** the fraction of HTTP/2 requests after which a GOAWAY makes the client reconnect; default 0 */
  readonly goawayChance?: number;
  /** how long to keep serving once shutdown begins; /readyz fails during that time; default 0 */
  readonly shutdownDelayMs?: number;
  /** how long events live; 0 means forever; default an hour */
  readonly eventTtlSeconds?: number;
  readonly log?: Log;
}
