import { messageOf } from '../../base/message-of.ts';
import type { Dispatcher } from 'undici';
import { newInternalError } from '../../api/meta/status.ts';
import { clientPemNow, type ClientPem } from '../../base/crypto/client-pem.ts';
import type { Egress } from '../egress/egress.ts';
import type { ObjectStore } from '../objects/object-store.ts';
import { HttpAgent } from '../egress/http-agent.ts';
import { kubeletPortDefault, locateNode, preferredAddressesDefault, type NodeLocation } from './node-location.ts';
import { hostPort } from '../../base/net/host-port.ts';

/** How the server connects to kubelets. As in kube-apiserver, their certificates are verified only if `ca` is set. */
export interface KubeletClientSettings extends ClientPem {
  readonly preferredAddressTypes?: readonly string[];
  /** the kubelet port of nodes whose status has none; default 10250 */
  readonly port?: number;
  /** maps a node's name to its kubelet's host, for kubelets that do not listen at their node's address */
  readonly hosts?: Pick<ReadonlyMap<string, string>, 'get'>;
  /** default 5 s */
  readonly timeoutMs?: number;
}

/** The maximum number of connections to one kubelet. Each `kubectl logs --follow` holds one. */
const connectionsMax = 1_000;
const timeoutMsDefault = 5_000;

/** Connects to kubelets, with this server's client certificate. */
export class KubeletConnections {
  readonly #settings: KubeletClientSettings;
  readonly #store: ObjectStore;
  readonly #egress: Egress;
  readonly #agents = new Map<boolean, { readonly certificates: string; readonly agent: HttpAgent }>();
  #others: HttpAgent | undefined;

  constructor(settings: KubeletClientSettings, store: ObjectStore, egress: Egress) {
    this.#settings = settings;
    this.#egress = egress;
    this.#store = store;
  }

  /** Returns where a node's kubelet listens. Throws if there is no such node, or its status has no address. */
  async locate(nodeName: string): Promise<NodeLocation> {
    const { preferredAddressTypes: preferred = preferredAddressesDefault, port = kubeletPortDefault } = this.#settings;
    const location = await locateNode(this.#store, nodeName, { preferred, port });
    const host = this.#settings.hosts?.get(nodeName);
    return host === undefined ? location : { ...location, host };
  }

  /** Returns the TLS options for a kubelet. `unchecked` skips the verification of its certificate. */
  tls(unchecked = false): { cert?: string; key?: string; ca?: string; rejectUnauthorized: boolean } {
    const { cert, key, ca } = clientPemNow(this.#settings);
    return {
      ...(cert !== undefined && { cert }),
      ...(key !== undefined && { key }),
      ...(ca !== undefined && { ca }),
      rejectUnauthorized: ca !== undefined && !unchecked,
    };
  }

  #agent(unchecked: boolean): HttpAgent {
    const tls = this.tls(unchecked);
    const known = this.#agents.get(unchecked);
    const certificates = `${tls.cert}/${tls.ca}`;
    if (known?.certificates === certificates) return known.agent;
    void known?.agent.close(); // the previous agent still uses the old client certificate or CA
    const timeout = this.#settings.timeoutMs ?? timeoutMsDefault;
    const agent = new HttpAgent({ connections: connectionsMax, connect: { timeout, ...tls } }, this.#egress, 'cluster');
    this.#agents.set(unchecked, { certificates, agent });
    return agent;
  }

  /** Sends a GET to a kubelet. Throws a StatusError if the request fails. There is no timeout for the response. */
  async ask(
    { host, port }: NodeLocation,
    path: string,
    options: { readonly signal: AbortSignal; readonly unchecked?: boolean },
  ): Promise<Dispatcher.ResponseData> {
    const url = `https://${hostPort(host, port)}${path}`;
    try {
      return await this.#agent(options.unchecked === true).request(url, {
        // for `kubectl logs --follow`, the headers arrive only with the first log line, which may take long
        headersTimeout: 0,
        bodyTimeout: 0,
        signal: options.signal,
      });
    } catch (error) {
      throw newInternalError(`Get ${JSON.stringify(url)}: ${messageOf(error)}`);
    }
  }

  /**
   * Returns the agent for servers that are not kubelets.
   * As in kube-apiserver, their certificates are not checked, because no CA is known.
   */
  #outside(): HttpAgent {
    const timeout = this.#settings.timeoutMs ?? timeoutMsDefault;
    const connect = { timeout, rejectUnauthorized: false };
    // reuse no connection, because a pod may close an idle one just as the next request is sent
    const options = { connections: connectionsMax, pipelining: 0, connect };
    return (this.#others ??= new HttpAgent(options, this.#egress, 'cluster'));
  }

  /** Passes a request unchanged to a kubelet or another server. Rejects if there is no response. */
  pass(
    isKubelet: boolean,
    url: string,
    options: Pick<Dispatcher.RequestOptions, 'method' | 'body'> & {
      readonly headers: Record<string, string | string[]>;
      readonly signal: AbortSignal;
    },
  ): Promise<Dispatcher.ResponseData> {
    const agent = isKubelet ? this.#agent(false) : this.#outside();
    return agent.request(url, { ...options, headersTimeout: 0, bodyTimeout: 0 });
  }

  async close(): Promise<void> {
    await this.#others?.destroy();
    await Promise.all([...this.#agents.values()].map(({ agent }) => agent.destroy()));
  }
}
