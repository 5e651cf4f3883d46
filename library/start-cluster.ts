import { closeSync, cpSync, existsSync, mkdtempSync, openSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { makeFolderSync } from '../base/files/make-folder.ts';
import { UserError } from '../base/user-error.ts';
import { readableErrorText } from '../cluster/process.ts';
import { ClusterHost } from './cluster-host.ts';
import type { Place } from './messages.ts';
import { checkOptions } from './testkit/check-options.ts';
import { TestKit } from './testkit/test-kit.ts';
import type { ClusterClock, ClusterOptions, Manifest, ReplicatedCluster, ScaleOptions, Snapshot } from './types.ts';

const optionNames = Object.keys({
  replicas: true,
  nodes: true,
  controllers: true,
  separateProcesses: true,
  runtime: true,
  snapshot: true,
  flags: true,
  dataDir: true,
} satisfies Record<keyof ClusterOptions, true>);

/** Throws for a value that is not a boolean, because the cluster would ignore it. */
function checkBoolean(name: string, value: unknown, advice = ''): void {
  if (typeof (value ?? false) === 'boolean') return;
  throw new TypeError(`startCluster(): ${name} must be true or false, not ${JSON.stringify(value)}${advice}`);
}

const controllersAdvice =
  ". To choose controllers, write flags: { 'kube-controller-manager': { controllers: '*,-job' } }";

/** Resolves paths in the caller's process, whose working directory may have changed since the cluster started. */
const absolute = (manifest: Manifest): Manifest => (typeof manifest === 'string' ? resolve(manifest) : manifest);

/** A handle to a snapshot. Its content stays in the cluster's process. */
class TakenSnapshot implements Snapshot {
  readonly id: number;
  readonly host: ClusterHost;

  constructor(id: number, host: ClusterHost) {
    this.id = id;
    this.host = host;
  }

  save(file: string): Promise<void> {
    return this.host.call('saveSnapshot', this.id, resolve(file));
  }

  delete(): Promise<void> {
    return this.host.call('deleteSnapshot', this.id);
  }
}

class StartedCluster extends TestKit implements ReplicatedCluster {
  readonly kubeconfig: string;
  readonly server: string;
  readonly dataDir: string;
  readonly #host: ClusterHost;
  readonly #end: (keep: boolean) => Promise<void>;
  #ended: Promise<void> | undefined;

  constructor(
    { kubeconfig, server }: Place,
    dataDir: string,
    host: ClusterHost,
    end: (keep: boolean) => Promise<void>,
  ) {
    super((request) => host.call('objects', request));
    this.kubeconfig = kubeconfig;
    this.server = server;
    this.dataDir = dataDir;
    this.#host = host;
    this.#end = end;
  }

  async apply(...manifests: readonly Manifest[]): Promise<void> {
    // null is allowed, because YAML parsers return it for an empty document
    if (manifests.some((manifest) => manifest === undefined))
      throw new TypeError('apply() needs objects or paths, but an argument is undefined');
    if (manifests.some(Array.isArray)) throw new TypeError('apply() takes no array. Write apply(...manifests)');
    if (manifests.some((manifest) => manifest instanceof URL))
      throw new TypeError('apply() takes no URL. Pass a path, such as fileURLToPath(url)');
    await this.#host.call('apply', manifests.map(absolute));
  }

  get clock(): ClusterClock {
    return { advance: (duration) => this.#host.call('advanceClock', duration) };
  }

  async snapshot(): Promise<Snapshot> {
    return new TakenSnapshot(await this.#host.call('takeSnapshot'), this.#host);
  }

  async restore(snapshot: Snapshot): Promise<void> {
    if (!(snapshot instanceof TakenSnapshot) || snapshot.host !== this.#host) {
      throw new TypeError('restore() needs a snapshot that this cluster made with snapshot()');
    }
    await this.#host.call('restoreSnapshot', snapshot.id);
  }

  killLeader(): Promise<string> {
    return this.#host.call('killLeader');
  }

  pause(component?: string): Promise<string> {
    return this.#host.call('pause', component);
  }

  resume(component: string): Promise<void> {
    return this.#host.call('resume', component);
  }

  partition(replica?: string): Promise<string> {
    return this.#host.call('partition', replica);
  }

  heal(replica: string): Promise<void> {
    return this.#host.call('heal', replica);
  }

  start(component: string): Promise<void> {
    return this.#host.call('start', component);
  }

  async scale(size: ScaleOptions): Promise<void> {
    checkOptions('scale', size, ['replicas', 'nodes', 'drainTimeoutMs']);
    await this.#host.call('scale', size);
  }

  stop(options: { readonly keep?: boolean } = {}): Promise<void> {
    checkOptions('stop', options, ['keep']);
    this.#ended ??= this.#end(options.keep ?? false);
    return this.#ended;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }
}

/** Deletes a folder after a failure. A second error must not hide the first. */
function maybeDelete(folder: string): void {
  try {
    rmSync(folder, { recursive: true, force: true });
  } catch {
    // the folder stays
  }
}

/** Returns a new temporary folder with a copy of the logs. Undefined if that fails, as on a full disk. */
function maybeCopyLogs(logDir: string): string | undefined {
  let copy: string | undefined;
  try {
    copy = mkdtempSync(resolve(tmpdir(), 'kuorum-logs-'));
    cpSync(logDir, copy, { recursive: true });
    return copy;
  } catch {
    if (copy !== undefined) maybeDelete(copy);
    return undefined;
  }
}

/** Rewrites an error's references to logs, so that they point to files that outlive the cluster. */
function withKeptLogs(error: unknown, logDir: string, isTemporary: boolean): unknown {
  const advice = /`kuorum logs ([\w-]+)`/g;
  if (!(error instanceof Error) || !existsSync(logDir)) return error;
  if (!error.message.includes(logDir) && !error.message.match(advice)) return error;
  const kept = isTemporary ? maybeCopyLogs(logDir) : logDir;
  if (kept === undefined) return error;
  const message = error.message.replaceAll(logDir, () => kept).replace(advice, (_, name) => join(kept, `${name}.log`));
  return error instanceof UserError ? new UserError(message) : new Error(message);
}

/** Creates the cluster's folder, by default a temporary one, and starts its process. */
function startHost(folder: string | undefined): { dataDir: string; logDir: string; host: ClusterHost } {
  let dataDir = folder;
  try {
    dataDir ??= mkdtempSync(resolve(tmpdir(), 'kuorum-'));
    const logDir = join(dataDir, 'logs');
    makeFolderSync(logDir, 0o700);
    const logFile = join(logDir, 'cluster.log');
    const log = openSync(logFile, 'a', 0o600);
    try {
      return { dataDir, logDir, host: new ClusterHost(log, logFile) };
    } finally {
      closeSync(log);
    }
  } catch (cause) {
    if (folder === undefined && dataDir !== undefined) maybeDelete(dataDir);
    throw new UserError(readableErrorText(cause), 1, { cause });
  }
}

/**
 * Starts a cluster; see types.ts for the API. The cluster's code runs in another process, so that the test loads little
 * code and its event loop stays free.
 */
export async function startCluster(options: ClusterOptions = {}): Promise<ReplicatedCluster> {
  checkOptions('startCluster', options, optionNames);
  checkOptions('startCluster', options.flags ?? {}, ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler']);
  checkBoolean('controllers', options.controllers, controllersAdvice);
  checkBoolean('separateProcesses', options.separateProcesses);
  if (options.snapshot !== undefined && typeof options.snapshot !== 'string')
    throw new TypeError('startCluster(): snapshot must be the path of a file. Write one with snapshot.save(file)');
  const isTemporary = options.dataDir === undefined;
  const { dataDir, logDir, host } = startHost(options.dataDir === undefined ? undefined : resolve(options.dataDir));
  const end = async (keep: boolean): Promise<void> => {
    if (keep) await host.call('keepFolder').catch(() => {}); // fails only if the cluster has ended already
    await host.end();
    if (isTemporary && !keep) rmSync(dataDir, { recursive: true, force: true });
  };
  try {
    const place = await host.call('create', {
      ...options,
      ...(options.snapshot !== undefined && { snapshot: resolve(options.snapshot) }),
      dataDir,
      isTemporary,
    });
    return new StartedCluster(place, dataDir, host, end);
  } catch (error) {
    const failure: unknown = withKeptLogs(error, logDir, isTemporary);
    await end(false);
    throw failure;
  }
}
