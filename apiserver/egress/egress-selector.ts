/** The destinations of an API server's connections, as in an EgressSelectorConfiguration. */
export type Destination = 'controlplane' | 'cluster' | 'etcd';

export interface ProxyTls {
  /** the CA certificate as PEM; default: the system's CAs */
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  /** the name in the proxy's certificate; default: its host */
  readonly serverName?: string;
}

/** An HTTP CONNECT proxy at a unix socket or an address. */
export type ConnectProxy =
  | {
      readonly socketPath: string;
      /** true if the proxy is on this machine, so loopback addresses need no proxy */
      readonly isLocal?: boolean;
    }
  | {
      readonly host: string;
      readonly port: number;
      readonly tls?: ProxyTls;
      /** the value of Proxy-Authorization */
      readonly authorization?: string;
    };

/** How to reach each destination: through a proxy, or directly, which is the default. */
export type EgressSelector = Readonly<Partial<Record<Destination, ConnectProxy | 'direct'>>>;
