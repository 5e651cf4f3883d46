import { existsSync, readdirSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { readDeletedPod, type DeletedPod } from '../../../node/kubelet/deleted-logs/deleted-logs.ts';
import { partsOf } from '../../../node/kubelet/housekeeping/log-rotation.ts';
import { type Layout, everyPlace } from '../../state/layout/layout.ts';
import { logFileOf } from '../../processes/processes.ts';
import { auditLogOf, isAuditLog } from './log-names.ts';
import type { LogKind } from './export-settings.ts';
import { FolderNames } from './folder-names.ts';
import type { Attributes } from './log-record.ts';
import type { GrowingLog } from './log-tail.ts';
import { auditRecords, componentRecords, containerRecords, type RecordReader } from './read-records.ts';

/** One run of a container, from a start to its exit. Each restart begins a new run with its own log file. */
export interface ContainerRun {
  readonly namespace: string;
  readonly pod: string;
  readonly uid: string;
  readonly container: string;
  /** 0 for the first run */
  readonly restarts: number;
  readonly node: string;
  /** the folder with all logs of the pod */
  readonly folder: string;
}

export interface FoundLog extends GrowingLog {
  /** stays the same when the file moves */
  readonly id: string;
  readonly kind: LogKind;
  readonly read: RecordReader;
  readonly run?: ContainerRun;
  readonly resource: Attributes;
}

/** Returns the older files that the kubelet's log rotation created. */
const rotated = (path: string) => (): string[] => {
  const folder = dirname(path);
  return existsSync(folder) ? partsOf(basename(path), readdirSync(folder)).parts.map((name) => join(folder, name)) : [];
};
const copied = (path: string) => (): string[] => (existsSync(`${path}.1`) ? [`${path}.1`] : []);

type PodRun = Pick<ContainerRun, 'namespace' | 'pod' | 'uid' | 'node' | 'folder'>;

function* runsIn(of: PodRun, names: FolderNames, nowMs: number): Generator<FoundLog, void, void> {
  for (const container of names.in(of.folder, nowMs)) {
    if (container.includes('.')) continue; // not a container's folder, but the pod.json of a deleted pod
    for (const file of names.in(join(of.folder, container), nowMs)) {
      const restarts = /^(\d+)\.log$/.exec(file)?.[1];
      if (restarts === undefined) continue;
      const path = join(of.folder, container, file);
      const run = { ...of, container, restarts: Number(restarts) };
      const id = `${of.uid}/${container}/${restarts}`;
      yield { id, kind: 'containers', path, older: rotated(path), read: containerRecords, run, resource: {} };
    }
  }
}

/** Finds the log files to export. */
export class LogFinder {
  readonly #layout: Layout;
  readonly #kinds: readonly LogKind[];
  readonly #names = new FolderNames();
  /** the deleted pods whose logs are still on disk, by uid */
  #deleted = new Map<string, DeletedPod | undefined>();

  constructor(layout: Layout, kinds: readonly LogKind[]) {
    this.#layout = layout;
    this.#kinds = kinds;
  }

  find(nowMs: number): readonly FoundLog[] {
    const found = [
      ...(this.#kinds.includes('containers') ? this.#containerLogs(nowMs) : []),
      ...(this.#kinds.includes('components') ? this.#componentLogs(nowMs) : []),
      ...(this.#kinds.includes('audit') ? this.#auditLogs() : []),
    ];
    this.#names.forgetUnused();
    return found;
  }

  *#containerLogs(nowMs: number): Generator<FoundLog, void, void> {
    const deleted = this.#deleted;
    this.#deleted = new Map();
    const { dataDir } = this.#layout;
    // include removed nodes, so that the export keeps their positions until they return
    for (const node of this.#names.in(dataDir, nowMs).filter((name) => /^node-\d+$/.test(name))) {
      const dir = join(dataDir, node);
      // a node with real containers keeps its kubelet's files in a subfolder
      const logs = join(existsSync(join(dir, 'kubelet')) ? join(dir, 'kubelet') : dir, 'logs');
      for (const name of this.#names.in(join(logs, 'pods'), nowMs)) {
        const [namespace = '', pod = '', uid = ''] = name.split('_');
        yield* runsIn({ namespace, pod, uid, node, folder: join(logs, 'pods', name) }, this.#names, nowMs);
      }
      for (const uid of this.#names.in(join(logs, 'deleted'), nowMs)) {
        const folder = join(logs, 'deleted', uid);
        const facts = deleted.get(uid) ?? readDeletedPod(folder);
        this.#deleted.set(uid, facts);
        const { namespace = '', name: pod = '' } = facts?.metadata ?? {};
        if (pod !== '') yield* runsIn({ namespace, pod, uid, node, folder }, this.#names, nowMs);
      }
    }
  }

  *#componentLogs(nowMs: number): Generator<FoundLog, void, void> {
    for (const file of this.#names.in(this.#layout.logDir, nowMs)) {
      const component = /^(.+)\.log$/.exec(file)?.[1];
      if (component === undefined || isAuditLog(component)) continue;
      const path = logFileOf(this.#layout, component);
      const resource = { 'service.name': 'kuorum', 'service.instance.id': component };
      yield { id: component, kind: 'components', path, older: copied(path), read: componentRecords, resource };
    }
  }

  *#auditLogs(): Generator<FoundLog, void, void> {
    for (const { name } of everyPlace(this.#layout)) {
      const id = auditLogOf(name);
      const path = logFileOf(this.#layout, id);
      const resource = { 'service.name': 'kube-apiserver', 'service.instance.id': name };
      yield { id, kind: 'audit', path, older: copied(path), read: auditRecords, resource };
    }
  }
}
