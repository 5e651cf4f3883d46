import { ApiException, CoreV1Api, KubeConfig } from '@kubernetes/client-node';
import type { ConfigMap } from '../../api/types/core-v1.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import { loadKubeconfig } from '../../client/kubeconfig.ts';
import { configMaps } from '../../client/resources.ts';
import { RestClient, type RestAnswer } from '../../client/rest-client.ts';
import { within } from '../../testing/within.ts';
import { sleep } from '../../base/clock.ts';

/** An acknowledged write with its start and end times from performance.now(). */
export interface Acknowledged {
  readonly startedMs: number;
  readonly endedMs: number;
}

/** Writes until it is stopped, and then checks that the store has kept all acknowledged writes. */
export interface Writer {
  readonly acknowledged: readonly Acknowledged[];
  /** ends the loop after the current write. Throws if the writer got an unexpected error */
  stop(): Promise<void>;
  /** compares the cluster's data with the acknowledged writes, and returns the problems */
  faults(): Promise<string[]>;
}

const attemptTimeoutMs = 2_000;
const namespace = 'default';
const collection = `/api/v1/namespaces/${namespace}/configmaps`;

/** Repeats `step`, and adds each step that resolves to `acknowledged`. */
class Loop {
  readonly acknowledged: Acknowledged[] = [];
  readonly #ended: Promise<void>;
  #stopped = false;

  constructor(periodMs: number, step: (number: number) => Promise<void>) {
    this.#ended = this.#run(periodMs, step);
    this.#ended.catch(() => {}); // stop() reports the error
  }

  async #run(periodMs: number, step: (number: number) => Promise<void>): Promise<void> {
    for (let number = 0; !this.#stopped; number++) {
      const startedMs = performance.now();
      await step(number);
      this.acknowledged.push({ startedMs, endedMs: performance.now() });
      await sleep(periodMs);
    }
  }

  stop(): Promise<void> {
    this.#stopped = true;
    return this.#ended;
  }
}

/** Returns the response. Undefined if the outcome is unknown: no response arrived, or it was a 5xx or a 429. */
async function attempt(ask: () => Promise<RestAnswer>): Promise<RestAnswer | undefined> {
  try {
    const answer = await ask();
    if (answer.status < 500 && answer.status !== 429) return answer;
  } catch {
    // the connection broke, or there was no response in time
  }
  await sleep(5);
  return undefined;
}

/**
 * Increments a counter in one object with optimistic concurrency, and adds a unique mark to the object with each
 * increment. After an unknown outcome, the writer retries only if the mark is missing. So a lost or repeated increment
 * is a bug in the cluster.
 */
export function countingWriter(kubeconfig: string, name: string, periodMs = 60): Writer {
  const rest = RestClient.of(kubeconfig, { connections: 1 });
  const path = `${collection}/${name}`;
  const read = async (): Promise<ConfigMap> => {
    for (;;) {
      const answer = await attempt(() => rest.request('GET', path, { timeoutMs: attemptTimeoutMs }));
      if (answer?.status === 200) return answer.json;
      if (answer?.status === 404) return { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } };
      if (answer !== undefined) throw new Error(`reading ${name}: ${answer.text}`);
    }
  };
  const marksOf = (object: ConfigMap): string[] => (object.data?.['marks'] ?? '').split(' ').filter((m) => m !== '');
  const acknowledgedMarks: string[] = [];
  let latest: ConfigMap | undefined;
  const increment = async (number: number): Promise<void> => {
    const mark = number.toString(36);
    for (;;) {
      latest ??= await read();
      if (marksOf(latest).includes(mark)) break; // an attempt with an unknown outcome was applied
      const count = Number(latest.data?.['count'] ?? 0) + 1;
      const data = { count: `${count}`, marks: [...marksOf(latest), mark].join(' ') };
      const exists = latest.metadata?.resourceVersion !== undefined;
      const body = { ...latest, data };
      const answer = await attempt(() =>
        rest.request(exists ? 'PUT' : 'POST', exists ? path : collection, { body, timeoutMs: attemptTimeoutMs }),
      );
      if (answer?.status === 200 || answer?.status === 201) {
        latest = answer.json;
        break;
      }
      latest = undefined; // read again, because an earlier attempt may have been applied
      if (answer !== undefined && answer.status !== 409) throw new Error(`writing ${name}: ${answer.text}`);
    }
    acknowledgedMarks.push(mark);
  };
  const loop = new Loop(periodMs, increment);
  return {
    acknowledged: loop.acknowledged,
    stop: () => loop.stop(),
    async faults() {
      const object = await read();
      const marks = marksOf(object);
      await rest.close();
      const lost = acknowledgedMarks.filter((mark) => !marks.includes(mark));
      return [
        ...lost.map((mark) => `${name}: increment ${mark} was acknowledged and is gone`),
        ...(new Set(marks).size === marks.length ? [] : [`${name}: an increment happened twice: ${marks.join(' ')}`]),
        ...(Number(object.data?.['count']) === marks.length
          ? []
          : [`${name}: the counter is ${object.data?.['count']} after ${marks.length} increments`]),
      ];
    },
  };
}

/**
 * Creates objects with @kubernetes/client-node, each once. On a retry, AlreadyExists counts as success, because the
 * first response may have been lost.
 */
export function creatingWriter(kubeconfig: string, prefix: string, periodMs = 90): Writer {
  const config = new KubeConfig();
  config.loadFromFile(kubeconfig);
  const api = config.makeApiClient(CoreV1Api);
  const uids = new Map<string, string>();
  const create = async (number: number): Promise<void> => {
    const name = `${prefix}-${number}`;
    const body = { metadata: { name, labels: { writer: prefix } }, data: { number: `${number}` } };
    for (let doubtful = false; ; doubtful = true) {
      try {
        const created = await answerTo(api.createNamespacedConfigMap({ namespace, body }));
        uids.set(name, created.metadata?.uid ?? '');
        return;
      } catch (error) {
        const code = error instanceof ApiException ? error.code : 500;
        if (code === 409 && doubtful) return;
        if (code < 500 && code !== 429) throw error;
        await sleep(5);
      }
    }
  };
  const loop = new Loop(periodMs, create);
  return {
    acknowledged: loop.acknowledged,
    stop: () => loop.stop(),
    async faults() {
      const { items } = await api.listNamespacedConfigMap({ namespace, labelSelector: `writer=${prefix}` });
      const found = new Map(items.map((item) => [item.metadata?.name ?? '', item]));
      const faults = found.size === items.length ? [] : [`${prefix}: a list names an object twice`];
      for (let number = 0; number < loop.acknowledged.length; number++) {
        const name = `${prefix}-${number}`;
        const item = found.get(name);
        const uid = uids.get(name);
        if (item === undefined) faults.push(`${name} was acknowledged and is gone`);
        else if (item.data?.['number'] !== `${number}`) faults.push(`${name} holds ${item.data?.['number']}`);
        else if (uid !== undefined && item.metadata?.uid !== uid) faults.push(`${name} was created twice`);
      }
      if (found.size > loop.acknowledged.length + 1) faults.push(`${prefix}: ${found.size} objects, more than created`);
      return faults;
    },
  };
}

/**
 * Limits the wait for a response, because client-node has no time limit, and a paused server would block the writer.
 */
const answerTo = <T>(promise: Promise<T>): Promise<T> => within(promise, 'an answer', attemptTimeoutMs);

/**
 * Creates objects over HTTP/2, as Go's clients do, and never retries a write. `faults` reports each write
 * that failed or was lost.
 */
export function strictWriter(kubeconfig: string, prefix: string, periodMs = 50): Writer {
  const client = createKubeClient(loadKubeconfig(kubeconfig));
  const all = client.resource(configMaps);
  const failed: string[] = [];
  const loop = new Loop(periodMs, async (number) => {
    const metadata = { name: `${prefix}-${number}`, labels: { writer: prefix } };
    await all
      .create({ metadata }, namespace)
      .catch((error: Error) => failed.push(`${metadata.name}: ${error.message}`));
  });
  return {
    acknowledged: loop.acknowledged,
    stop: () => loop.stop(),
    async faults() {
      const { items } = await all.list({ namespace, labelSelector: `writer=${prefix}` });
      await client.close();
      const sent = loop.acknowledged.length;
      return items.length === sent ? failed : [...failed, `${prefix}: ${items.length} of ${sent} objects exist`];
    },
  };
}
