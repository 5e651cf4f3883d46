import { Agent as HttpAgent, type AgentOptions, type ClientRequestArgs } from 'node:http';
import { Agent as HttpsAgent, type RequestOptions } from 'node:https';
import type { Duplex } from 'node:stream';
import { connect as connectTls } from 'node:tls';
import { callbackify } from 'node:util';
import { asConnecting } from '../../base/net/as-connecting.ts';
import type { ConnectProxy } from './egress-selector.ts';
import { openTunnel, type TunnelTarget } from './tunnel.ts';

type Created = (error: Error | null, stream: Duplex) => void;

const targetOf = ({ host, port }: ClientRequestArgs): TunnelTarget => ({ host: host ?? '', port: port ?? '' });

/** An agent that opens unencrypted connections through a CONNECT proxy. */
class PlainTunnelAgent extends HttpAgent {
  readonly #proxy: ConnectProxy;

  constructor(proxy: ConnectProxy, options: AgentOptions) {
    super(options);
    this.#proxy = proxy;
  }

  override createConnection(options: ClientRequestArgs, callback?: Created): undefined {
    const open = async (): Promise<Duplex> => asConnecting(await openTunnel(this.#proxy, targetOf(options)));
    callbackify(open)(callback as Created);
  }
}

/** An agent that opens end-to-end TLS connections through a CONNECT proxy. */
class TlsTunnelAgent extends HttpsAgent {
  readonly #proxy: ConnectProxy;

  constructor(proxy: ConnectProxy, options: AgentOptions) {
    super(options);
    this.#proxy = proxy;
  }

  override createConnection(options: RequestOptions, callback?: Created): undefined {
    const open = async (): Promise<Duplex> => {
      const socket = asConnecting(await openTunnel(this.#proxy, targetOf(options)));
      return connectTls({ ...options, path: undefined, socket } as object);
    };
    callbackify(open)(callback as Created);
  }
}

/** Returns an agent for node:http or node:https, depending on `protocol`. */
export const tunnelAgent = (
  proxy: ConnectProxy,
  protocol: string,
  options: AgentOptions = {},
): HttpAgent | HttpsAgent =>
  protocol === 'https:' ? new TlsTunnelAgent(proxy, options) : new PlainTunnelAgent(proxy, options);
