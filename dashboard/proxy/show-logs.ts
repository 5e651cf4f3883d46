import { allContainers } from '../../api/pods/containers.ts';
import { sleep, systemClock } from '../../base/clock.ts';
import { messageOf } from '../../base/message-of.ts';
import type { Pod } from '../../api/types/core-v1.ts';
import type { LogLine, LogRequest } from '../model/log-lines.ts';
import type { ApiAccess } from './api-access.ts';
import { WakeSignal } from './wake-signal.ts';
import type { Exchange, Handler } from './exchange.ts';
import type { ClusterRecord } from '../../diagnosis/record/cluster-record.ts';
import { podsOwnedBy } from '../../diagnosis/record/pods-below.ts';

const sourcesMax = 50;
const tailLines = 500;
const quietMs = 150;
/**
 * The maximum number of lines buffered for the browser.
 * Beyond it, reading pauses, which applies backpressure to the server.
 */
const waitingLinesMax = 5000;
const lineCharactersMax = 20_000;
const newPodsMs = 1000;
const againMs = 2000;

interface Source {
  readonly pod: string;
  readonly container: string;
}

/** Reads the logs of a workload's pods at the same time, and sends their lines in chronological order. */
class LogReader {
  readonly #api: ApiAccess;
  readonly #record: ClusterRecord;
  readonly #request: LogRequest;
  readonly #signal: AbortSignal;
  readonly #reading = new Set<string>();
  /** the uids of the workload's current pods */
  #pods = new Set<string>();
  readonly #failures = new Map<string, string>();
  readonly #bell = new WakeSignal();
  #waiting: LogLine[] = [];

  constructor(api: ApiAccess, record: ClusterRecord, request: LogRequest, signal: AbortSignal) {
    this.#api = api;
    this.#record = record;
    this.#request = request;
    this.#signal = signal;
  }

  async run(send: Exchange<'logs'>['send']): Promise<void> {
    while (!this.#signal.aborted) {
      this.#findSources();
      await this.#bell.wait(newPodsMs);
      await sleep(quietMs, systemClock, this.#signal).catch(() => {});
      const lines = this.#waiting.sort((a, b) => (a.at < b.at ? -1 : a.at > b.at ? 1 : 0));
      this.#waiting = [];
      await send({ lines, sources: this.#reading.size, failures: [...new Set(this.#failures.values())] });
    }
  }

  /** Starts reading the containers that are not being read yet, such as those of new pods. */
  #findSources(): void {
    const current = podsOwnedBy(this.#record, this.#request);
    this.#pods = new Set(current.map(({ link }) => link.uid));
    this.#failures.delete('');
    for (const recorded of current) {
      const pod = this.#record.versionAt(recorded) as Pod | undefined;
      for (const { name: container } of allContainers(pod ?? {})) {
        const id = `${recorded.link.uid} ${container}`;
        if (this.#reading.has(id)) continue;
        if (this.#reading.size >= sourcesMax) {
          this.#failures.set('', `Only ${sourcesMax} containers are shown. Open a pod to see its logs.`);
          return;
        }
        this.#reading.add(id);
        void this.#read(id, recorded.link.uid, { pod: recorded.link.name, container });
      }
    }
  }

  /** Follows a container's log until its pod is deleted. With `previous`, reads the log only once. */
  async #read(id: string, podUid: string, source: Source): Promise<void> {
    const { previous } = this.#request;
    const cursor = { at: '' };
    while (!this.#signal.aborted && this.#pods.has(podUid)) {
      try {
        await this.#follow(id, source, cursor);
      } catch (error) {
        if (this.#signal.aborted) return;
        this.#failures.set(id, `${source.pod}: ${messageOf(error)}`);
      }
      if (previous) return;
      // retry later, because the container may restart or may not have started yet
      await sleep(againMs, systemClock, this.#signal).catch(() => {});
    }
    this.#reading.delete(id);
    this.#failures.delete(id);
  }

  /** Reads a container's log until the stream ends or breaks. `cursor` keeps the last line's time for the next call. */
  async #follow(id: string, source: Source, cursor: { at: string }): Promise<void> {
    const since = cursor.at;
    const { namespace, previous } = this.#request;
    const query = new URLSearchParams({
      container: source.container,
      timestamps: 'true',
      ...(previous ? { previous: 'true' } : { follow: 'true' }),
      ...(since === '' ? { tailLines: String(tailLines) } : { sinceTime: since }),
    });
    const path = `${await this.#api.pathOf('pods', namespace, source.pod, 'log')}?${query.toString()}`;
    const bytes = await this.#api.transport.stream({ method: 'GET', path, accept: '*/*', signals: [this.#signal] });
    this.#failures.delete(id);
    const decoder = new TextDecoder();
    const add = (line: string): void => {
      const space = line.indexOf(' ');
      const at = line.slice(0, space);
      // `sinceTime` has a resolution of one second, so some lines arrive twice
      if (at <= since) return;
      if (!/^\d\S+ /.test(line)) return; // without a timestamp, the line is the kubelet's, not the container's
      cursor.at = at;
      this.#waiting.push({ ...source, at, text: line.slice(space + 1, space + lineCharactersMax) });
    };
    let rest = '';
    for await (const chunk of bytes) {
      const lines = (rest + decoder.decode(chunk, { stream: true })).split('\n');
      rest = (lines.pop() ?? '').slice(0, lineCharactersMax);
      lines.forEach(add);
      this.#bell.ring();
      while (this.#waiting.length > waitingLinesMax && !this.#signal.aborted) await sleep(quietMs);
    }
    add(rest); // the last line may lack a newline
  }
}

export const showLogs =
  (api: ApiAccess, record: ClusterRecord): Handler<'logs'> =>
  (request, { signal, send }) =>
    new LogReader(api, record, request, signal).run(send);
