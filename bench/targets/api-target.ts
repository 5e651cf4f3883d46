import { setMaxListeners } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { unlessAborted } from '../../base/abort.ts';
import { sharedContext } from '../../base/crypto/client-pem.ts';
import { sleep, systemClock } from '../../base/clock.ts';
import { UserError } from '../../base/user-error.ts';
import { ServerConnection } from '../../client/http/server-connection.ts';
import { identityHeaders } from '../../client/identity-headers.ts';
import { loadKubeconfig } from '../../client/kubeconfig.ts';
import type { ClientConfig } from '../../client/types.ts';
import { Cluster, onReservedPorts, withChoices } from '../../cluster/cluster.ts';
import { componentsOf, layoutOf, parseClusterConfig } from '../../cluster/files.ts';
import type { Measurable, Usage } from '../load/measure.ts';
import { cpuSeconds } from '../load/process-usage.ts';

/** The Kubernetes cluster that the benchmark's workloads run against. */
export interface ApiTarget extends Measurable {
  readonly config: ClientConfig;
  /** the namespace of all objects that the workloads create */
  readonly namespace: string;
  /** the container image of the workloads' pods */
  readonly image: string;
  readonly throttle: Throttle;
}

/** The pause that a server has requested with a 429. All connections to that server share one Throttle. */
export interface Throttle {
  /** no request starts before this time of the monotonic clock */
  untilMs: number;
  /** the number of 429 responses */
  count: number;
}

/** A request fails if a 429 asks for a longer pause than this, or if it gets more than `pausesMax` 429s. */
const pauseSecondsMax = 30;
const pausesMax = 10;
const creating = { method: 'POST', contentType: 'application/json' };

interface Refusal {
  readonly statusCode: number;
  readonly pauseSeconds: number;
  readonly message: string;
}

/**
 * One connection to an API server.
 * Unlike a KubeClient, it does not parse answers, and retries a request only after a 429.
 */
export class ApiCaller {
  readonly #config: ClientConfig;
  readonly #server: ServerConnection;
  readonly #identity: ReturnType<typeof identityHeaders>;
  readonly #throttle: Throttle;
  readonly #closing = new AbortController();

  constructor({ config, throttle }: Pick<ApiTarget, 'config' | 'throttle'>) {
    this.#throttle = throttle;
    this.#config = config;
    this.#server = new ServerConnection(config.servers[0]!, config, sharedContext(config), systemClock);
    this.#identity = identityHeaders(config, systemClock);
    setMaxListeners(0, this.#closing.signal);
  }

  /**
   * Sends a GET, or a write with a body, and reads the whole response. On an error status, rejects with the server's
   * message.
   */
  async send(path: string, body?: string, write = creating): Promise<void> {
    const throttle = this.#throttle;
    for (let pauses = 0; ; pauses++) {
      while (throttle.untilMs > systemClock.monotonicMs())
        await sleep(Math.ceil(throttle.untilMs - systemClock.monotonicMs()), systemClock, this.#closing.signal);
      const refusal = await this.#sendOnce(path, body, write);
      if (refusal === undefined) return;
      const { statusCode, pauseSeconds, message } = refusal;
      if (statusCode !== 429 || pauseSeconds > pauseSecondsMax || pauses === pausesMax)
        throw new Error(`${statusCode} ${message}`);
      throttle.count++;
      throttle.untilMs = Math.max(throttle.untilMs, systemClock.monotonicMs() + pauseSeconds * 1000);
    }
  }

  async #sendOnce(path: string, body: string | undefined, write: typeof creating): Promise<Refusal | undefined> {
    const headers = { ...this.#identity(), accept: 'application/json', 'user-agent': 'kuorum-bench' };
    const { credentials } = this.#config;
    if (credentials !== undefined) Object.assign(headers, { authorization: `Bearer ${await credentials.token()}` });
    if (body !== undefined) Object.assign(headers, { 'content-type': write.contentType });
    const method = body === undefined ? 'GET' : write.method;
    const request = { method, path: this.#server.basePath + path, headers, body, signal: this.#closing.signal };
    const { statusCode, headers: answered, body: parts } = await this.#server.send(request, false);
    let refusal = '';
    for await (const part of parts) if (statusCode >= 300) refusal ||= Buffer.from(part).toString();
    if (statusCode < 300) return undefined;
    const message = /"message": ?"((?:[^"\\]|\\.)*)"/.exec(refusal)?.[1]?.replaceAll('\\"', '"');
    const pauseSeconds = Math.max(1, Number(answered['retry-after']) || 1);
    return { statusCode, pauseSeconds, message: message ?? refusal.trim().slice(0, 200) };
  }

  close(): Promise<void> {
    this.#closing.abort();
    return this.#server.close();
  }
}

/** Starts a cluster as `kuorum up` does, but with simulated containers. Runs `use`, and then deletes the cluster. */
export async function withTemporaryCluster<T>(
  replicas: number,
  signal: AbortSignal,
  use: (cluster: Pick<ApiTarget, 'config' | 'usage'>) => Promise<T>,
): Promise<T> {
  const dataDir = mkdtempSync(join(tmpdir(), 'kuorum-bench-'));
  let cluster: Cluster | undefined;
  try {
    const defaults = { ...parseClusterConfig('', 'bench'), dataDir };
    const config = withChoices(defaults, { name: 'bench', replicas, runtime: 'simulated' }, 'flags', true);
    const plan = await Cluster.plan({ config: await onReservedPorts(config) });
    const layout = layoutOf(plan.wanted.config);
    cluster = new Cluster(layout);
    // after an abort, do not wait for the start: it fails anyway once the `finally` block stops the components
    const faults = await unlessAborted(cluster.run(plan, { signal }), signal);
    if (faults.length > 0) throw new UserError(faults.join('\n'));
    const pids = componentsOf(layout).flatMap((name) => cluster?.stateOf(name).pid ?? []);
    const usage = (): Promise<Usage> => Promise.resolve({ all: pids.reduce((sum, pid) => sum + cpuSeconds(pid), 0) });
    return await use({ config: loadKubeconfig(layout.kubeconfig), usage });
  } finally {
    await cluster?.stop(undefined, 0); // the data is deleted next, so a clean shutdown is not needed
    rmSync(dataDir, { recursive: true, force: true, maxRetries: 3 });
  }
}
