import { mkdir, readdir, rename, rm, rmdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { maybeReadJson } from '../../../base/files/read-json.ts';
import type { Pod } from '../../../api/types/core-v1.ts';
import type { ObjectMeta } from '../../../api/types/meta-v1.ts';
import { rfc3339, type Clock } from '../../../base/clock.ts';
import { silentLog } from '../../../base/log.ts';
import { readNamesOrEmpty } from '../../../base/system/read-or-empty.ts';
import { PeriodicTask } from '../../../base/time/periodic-task.ts';
import { StoredTimes } from '../../../base/time/stored-times.ts';
import { folderUsage } from '../stats/folder-usage.ts';
import { keptMs, planRetention, type KeptLogs } from './plan-retention.ts';

/** A deleted pod whose logs are still on this node. Clients get this as JSON. */
export interface DeletedPod {
  readonly metadata: Pick<ObjectMeta, 'namespace' | 'name' | 'uid' | 'labels' | 'ownerReferences'>;
  /** RFC 3339 */
  readonly deletedAt: string;
  readonly containers: readonly string[];
}

const factsFile = 'pod.json';

/**
 * Returns the deleted pod whose logs are in `folder`. Undefined if the pod still exists or its logs were just pruned.
 */
export function readDeletedPod(folder: string): DeletedPod | undefined {
  return maybeReadJson(join(folder, factsFile)) as DeletedPod | undefined;
}

/** Keeps the logs of deleted pods for an hour, up to a size limit. */
export class DeletedLogs {
  readonly #root: string;
  readonly #clock: Clock;
  /** each folder's size and deletion time, cached so that pruning need not measure all folders again */
  #kept = new Map<string, KeptLogs>();
  readonly #times: StoredTimes;
  readonly #prunes: PeriodicTask;
  #cancel: (() => void) | undefined;
  #pruning: Promise<void> = Promise.resolve();
  #isStopped = false;

  constructor(root: string, clock: Clock) {
    this.#root = root;
    this.#clock = clock;
    this.#times = new StoredTimes(clock);
    const options = { clock, log: silentLog, periodMs: undefined, what: 'remove old logs' };
    this.#prunes = new PeriodicTask(options, () => this.#removeOld());
  }

  /** Removes logs that expired while no kubelet ran. */
  start(): void {
    this.#prune();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#pruning;
    this.#cancel?.();
  }

  /** Moves a deleted pod's log folder into the folder of kept logs. Deletes it if the pod has no logs. */
  async keep({ metadata }: Pod, logDir: string): Promise<void> {
    const { namespace, name, uid = '', labels, ownerReferences } = metadata ?? {};
    // a kubelet that was killed before the rename below has left the facts file
    const containers = (await readNamesOrEmpty(logDir)).filter((each) => each !== factsFile);
    if (containers.length === 0) return rmdir(logDir).catch(() => {}); // usually it does not exist
    const facts = { namespace, name, uid, labels, ownerReferences };
    const pod: DeletedPod = { metadata: facts, deletedAt: rfc3339(this.#clock.nowMs()), containers };
    const folder = join(this.#root, uid);
    try {
      await mkdir(this.#root, { recursive: true });
      await rm(folder, { recursive: true, force: true });
      await writeFile(join(logDir, factsFile), JSON.stringify(pod));
      await rename(logDir, folder);
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code !== 'ENOSPC' && code !== 'EXDEV') throw error;
      // neither a full disk nor a folder that cannot be renamed may block the pod's deletion
      await rm(logDir, { recursive: true, force: true });
    }
    this.#kept.delete(folder);
    this.#prune();
  }

  async list(): Promise<DeletedPod[]> {
    const uids = await readNamesOrEmpty(this.#root);
    const found = uids.map((uid) => this.#read(uid));
    return found.filter((pod) => pod !== undefined);
  }

  /** Returns the paths of a container's log files, one per run, the oldest first. */
  async pathsOf(uid: string, container: string): Promise<string[]> {
    // both names come from a request, and must not lead out of the pod's folder
    const pod = /^(?!\.\.?$)[^/\\]+$/.test(uid) ? this.#read(uid) : undefined;
    if (pod?.metadata.uid !== uid || !pod.containers.includes(container)) return [];
    const folder = join(this.#root, uid, container);
    const runs = (await readdir(folder)).flatMap((file) => /^(\d+)\.log$/.exec(file)?.[1] ?? []);
    return runs.sort((a, b) => Number(a) - Number(b)).map((run) => join(folder, `${run}.log`));
  }

  #read(uid: string): DeletedPod | undefined {
    return readDeletedPod(join(this.#root, uid));
  }

  #prune(): void {
    this.#pruning = this.#prunes.now();
  }

  /** Removes old logs, and runs again when the next ones expire. */
  async #removeOld(): Promise<void> {
    const kept: KeptLogs[] = [];
    for (const uid of await readNamesOrEmpty(this.#root)) {
      const folder = join(this.#root, uid);
      kept.push(this.#kept.get(folder) ?? (await keptLogsIn(folder)));
    }
    this.#kept = new Map(kept.map((logs) => [logs.folder, logs]));
    const correct = this.#times.of(this.#root);
    const aged = kept.map((logs) => ({ ...logs, deletedAtMs: correct(logs.folder, logs.deletedAtMs) }));
    const nowMs = this.#clock.nowMs();
    const removed = planRetention(aged, nowMs);
    for (const folder of removed) await rm(folder, { recursive: true, force: true });
    const left = aged.filter(({ folder }) => !removed.includes(folder)).map(({ deletedAtMs }) => deletedAtMs);
    this.#cancel?.();
    this.#cancel = undefined;
    if (left.length === 0 || this.#isStopped) return;
    this.#cancel = this.#clock.after(Math.max(1000, Math.min(...left) + keptMs - nowMs), () => this.#prune());
  }
}

async function keptLogsIn(folder: string): Promise<KeptLogs> {
  const { bytes } = await folderUsage(folder);
  return { folder, deletedAtMs: Date.parse(readDeletedPod(folder)?.deletedAt ?? '') || 0, bytes };
}
