import { get as getHttp } from 'node:http';
import { get as getHttps } from 'node:https';
import { text } from 'node:stream/consumers';
import { sharedContext } from '../../base/crypto/client-pem.ts';
import { timeoutSignal } from '../../base/time/timeout.ts';
import type { Measurable, Usage } from '../load/measure.ts';
import { cpuSeconds, threadSeconds } from '../load/process-usage.ts';
import { StoreClient, type StoreAccess } from './store-client.ts';
import type { StoreProcesses } from './store-processes.ts';

const metricsTimeoutMs = 2000;

/** What a workload needs to send requests to a store and to measure it. */
export interface StoreTarget extends Measurable {
  /** the members' client URLs; connections are spread over them round-robin */
  readonly urls: readonly string[];
  readonly access: StoreAccess;
  /** the prefix of all keys that the workloads use; it ends with `/` */
  readonly prefix: string;
}

/** Returns the range of all keys that begin with `prefix`, which must end with `/`. */
export const keysBelow = (prefix: string): { key: Uint8Array; rangeEnd: Uint8Array } => ({
  key: Buffer.from(prefix),
  rangeEnd: Buffer.from(`${prefix.slice(0, -1)}0`),
});

/** Opens connections. The caller must close them. */
export async function connect({ urls, access }: StoreTarget, count: number): Promise<StoreClient[]> {
  const clients = Array.from({ length: count }, (_, i) => new StoreClient(urls[i % urls.length]!, access));
  try {
    return await Promise.all(clients.map((client) => client.connect()));
  } catch (error) {
    for (const client of clients) client.close();
    throw error;
  }
}

/** Returns a target that sends all calls to the member that is the leader now. */
export async function targetOf(group: StoreProcesses): Promise<StoreTarget> {
  const { clientUrl, process } = await group.healthy();
  const usage = (): Usage => ({
    all: group.members.reduce((sum, member) => sum + cpuSeconds(member.process.pid!), 0),
    leader: cpuSeconds(process.pid!),
    leaderThreads: threadSeconds(process.pid!),
  });
  return { urls: [clientUrl], access: group.access, prefix: '/kuorum-bench/', usage: () => Promise.resolve(usage()) };
}

/** Reads a member's /metrics. The returned function gives a metric's value, or NaN if the member does not report it. */
export async function metricsOf(
  url: string,
  { tls = {}, trustsAnybody }: StoreAccess,
): Promise<(name: string) => number> {
  const metrics = await new Promise<string>((resolve, reject) => {
    const secure = { secureContext: sharedContext(tls)(), rejectUnauthorized: trustsAnybody !== true };
    const options = { ...secure, agent: false, signal: timeoutSignal(metricsTimeoutMs) };
    const get = url.startsWith('https:') ? getHttps : getHttp;
    get(new URL('/metrics', url), options, (answer) => resolve(text(answer))).on('error', reject);
  }).catch(() => '');
  return (name) => Number(new RegExp(`^${name} (\\S+)`, 'm').exec(metrics)?.[1]);
}

/** A store that the benchmark did not start. Its CPU time is the sum over the members in `urls`. */
export const foreignTarget = (urls: readonly string[], access: StoreAccess, prefix: string): StoreTarget => ({
  urls,
  access,
  prefix,
  async usage() {
    const each = await Promise.all(urls.map((url) => metricsOf(url, access)));
    const all = each.reduce((sum, metric) => sum + metric('process_cpu_seconds_total'), 0);
    return Number.isNaN(all) ? {} : { all };
  },
});
