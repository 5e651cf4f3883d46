/**
 * Fuzzes exec, attach and port-forward.
 * A fake client and a fake container runtime send invalid data to each other through our API server and kubelet.
 */
import { connect, type TLSSocket } from 'node:tls';
import { TestCa, type KeyPair } from '../../testing/certificates.ts';
import { startTestServer, type TestServer } from '../../testing/api-server.ts';
import type { Pod } from '../../api/types/core-v1.ts';
import { sleep, systemClock } from '../../base/clock.ts';
import { silentLog } from '../../base/log.ts';
import { seededRandom, type Random } from '../../base/random.ts';
import { eventually } from '../../testing/eventually.ts';
import type { KubeClient } from '../../client/types.ts';
import type { CriClient } from '../../node/cri/client.ts';
import { KubeletServer } from '../../node/kubelet/server/kubelet-server.ts';
import { hostileSpdy, hostileWebSocket, webSocketFrame } from './hostile-frames.ts';
import { startHostileRuntime, type HostileRuntime } from './hostile-runtime.ts';

interface Way {
  readonly name: string;
  readonly method: string;
  readonly path: string;
  readonly headers: readonly string[];
  readonly frame: (random: Random) => Buffer;
}

type Protocol = readonly [method: string, headers: readonly string[]];
const webSocket = (protocol: string): Protocol => [
  'GET',
  [
    'Upgrade: websocket',
    'Sec-WebSocket-Version: 13',
    'Sec-WebSocket-Key: MDEyMzQ1Njc4OWFiY2RlZg==',
    `Sec-WebSocket-Protocol: ${protocol}`,
  ],
];
const spdy = (protocol: string): Protocol => ['POST', ['Upgrade: SPDY/3.1', `X-Stream-Protocol-Version: ${protocol}`]];
/** Returns SPDY frames inside WebSocket messages. */
const tunnelled = (random: Random): Buffer =>
  random.below(4) === 0 ? hostileWebSocket(random) : webSocketFrame(0x82, hostileSpdy(random));

const pod = '/api/v1/namespaces/default/pods/p';
const streams = 'container=c&stdin=true&stdout=true&stderr=true';
const exec = `${pod}/exec?command=sh&${streams}`;
const portForward = `${pod}/portforward`;
const way = (name: string, path: string, [method, headers]: Protocol, frame: Way['frame']): Way => ({
  name,
  method,
  path,
  headers,
  frame,
});
export const streamVariants: readonly Way[] = [
  way('exec', exec, webSocket('v5.channel.k8s.io'), hostileWebSocket),
  way('attach', `${pod}/attach?${streams}&tty=true`, webSocket('v5.channel.k8s.io'), hostileWebSocket),
  way('exec, v4', exec, webSocket('v4.channel.k8s.io'), hostileWebSocket),
  way('exec, SPDY', exec, spdy('v4.channel.k8s.io'), hostileSpdy),
  way('port-forward', portForward, webSocket('SPDY/3.1+portforward.k8s.io'), tunnelled),
  way('port-forward, SPDY', portForward, spdy('portforward.k8s.io'), hostileSpdy),
];

const closedWithinMs = 20_000;
/** How much memory use may grow after the first check for leaks, to allow for caches and compiled code. */
const keptBytesMax = 64 * 1024 * 1024;

export class StreamSession {
  readonly #server: TestServer;
  readonly #kubelet: KubeletServer;
  readonly #runtime: HostileRuntime;
  readonly #identity: KeyPair;
  readonly #seed: number;
  readonly #current: { random: Random };
  #keptBytes = 0;

  private constructor(
    parts: { server: TestServer; kubelet: KubeletServer; runtime: HostileRuntime; identity: KeyPair },
    seed: number,
    current: { random: Random },
  ) {
    this.#server = parts.server;
    this.#kubelet = parts.kubelet;
    this.#runtime = parts.runtime;
    this.#identity = parts.identity;
    this.#seed = seed;
    this.#current = current;
  }

  static async start(seed: number): Promise<StreamSession> {
    const current = { random: seededRandom(seed) };
    const runtime = await startHostileRuntime(() => current.random);
    const ca = await TestCa.make();
    const identity = await ca.issue('O=system:masters,CN=admin');
    const kubeletClient = await ca.issue('O=system:masters,CN=kube-apiserver-kubelet-client');
    const server = await startTestServer({ ca, kubeletClient });
    const spec = { nodeName: 'n', containers: [{ name: 'c', image: 'i', stdin: true, tty: true }] };
    const running = { name: 'c', containerID: 'x://c', state: { running: {} } };
    const known = {
      metadata: { name: 'p', namespace: 'default', uid: 'u' },
      spec,
      status: { containerStatuses: [running] },
    };
    const call = async (): Promise<unknown> => ({ url: runtime.url, items: [{ id: 's' }] });
    const node = {
      nodeName: 'n',
      cri: { call } as unknown as CriClient,
      podNamed: () => known as unknown as Pod,
      pods: () => [],
    };
    const kubelet = new KubeletServer({
      ...(await ca.issue('CN=system:node:n')),
      clientCa: ca.cert,
      port: 0,
      client: {} as KubeClient, // administrators need no authorization
      clock: systemClock,
      log: silentLog,
      nodeAt: () => node,
    });
    await kubelet.listen();
    const status = {
      addresses: [{ type: 'InternalIP', address: '127.0.0.1' }],
      daemonEndpoints: { kubeletEndpoint: { Port: kubelet.port } },
    };
    await server.admin.request('POST', '/api/v1/nodes', { body: { metadata: { name: 'n' }, status } });
    const account = { metadata: { name: 'default' } };
    await server.admin.request('POST', '/api/v1/namespaces/default/serviceaccounts', { body: account });
    const made = await server.admin.request('POST', '/api/v1/namespaces/default/pods', {
      body: { metadata: { name: 'p' }, spec },
    });
    if (made.status !== 201) throw new Error(made.text);
    return new StreamSession({ server, kubelet, runtime, identity }, seed, current);
  }

  /** Fuzzes one connection. Resolves with the name of its variant, and whether the server upgraded it. */
  async step(index: number): Promise<{ readonly way: string; readonly wasUpgraded: boolean }> {
    const random = seededRandom(this.#seed * 1_000_003 + index);
    this.#current.random = seededRandom(this.#seed * 7_919 + index);
    const way = streamVariants[random.below(streamVariants.length)] as Way;
    const socket = connect({
      port: this.#server.server.port,
      host: '127.0.0.1',
      ca: this.#server.ca.cert,
      ...this.#identity,
    });
    const closed = new Promise<void>((resolve) => void socket.once('close', () => resolve()));
    let answer = '';
    socket.on('error', () => {});
    socket.on('data', (chunk: Buffer) => {
      if (answer.length < 1_000) answer += chunk.toString('latin1');
    });
    const method = random.below(10) > 0 ? way.method : 'POST';
    socket.write(
      `${method} ${way.path} HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\n${way.headers.join('\r\n')}\r\n\r\n`,
    );
    const isAnswered = (): boolean => answer !== '' || socket.closed;
    if (random.below(5) > 0) await eventually(`${way.name} is answered`, isAnswered, closedWithinMs);
    await this.#send(socket, way, random);
    if (random.below(3) === 0) socket.end();
    if (random.below(3) === 0) socket.pause();
    await Promise.race([closed, sleep(random.below(40))]);
    socket.destroy();
    await closed;
    return { way: way.name, wasUpgraded: answer.startsWith('HTTP/1.1 101') };
  }

  async #send(socket: TLSSocket, way: Way, random: Random): Promise<void> {
    for (let i = 1 + random.below(20); i > 0 && socket.writable; i--) {
      const frame = way.frame(random);
      if (frame.length > 200 || random.below(10) > 0) socket.write(frame);
      else for (const byte of frame) socket.write(Buffer.from([byte]));
      if (random.below(4) === 0) await sleep(1);
    }
  }

  /** Checks for leaked connections, leaked memory and an unready server after the clients have closed. */
  async problems(): Promise<string[]> {
    const found: string[] = [];
    const untilMs = systemClock.monotonicMs() + closedWithinMs;
    this.#runtime.resume();
    while (this.#runtime.open.size > 0 && systemClock.monotonicMs() < untilMs) await sleep(10);
    if (this.#runtime.open.size > 0) found.push(`${this.#runtime.open.size} connections to the runtime stay open`);
    const ready = await this.#server.admin.request('GET', '/readyz');
    if (ready.status !== 200) found.push(`not ready: ${ready.text}`);
    if (globalThis.gc === undefined) return found;
    globalThis.gc();
    const { heapUsed, external } = process.memoryUsage();
    if (this.#keptBytes > 0 && heapUsed + external > this.#keptBytes + keptBytesMax) {
      found.push(`memory grew from ${this.#keptBytes} to ${heapUsed + external} bytes`);
    }
    if (this.#keptBytes === 0) this.#keptBytes = heapUsed + external;
    return found;
  }

  async stop(): Promise<void> {
    this.#runtime.close();
    await this.#kubelet.close();
    await this.#server.stop();
  }
}
