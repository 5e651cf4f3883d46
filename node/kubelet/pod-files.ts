import { access, chmod, constants, mkdir, open, readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { allContainers } from '../../api/pods/containers.ts';
import type { Container, Pod } from '../../api/types/core-v1.ts';
import { systemClock } from '../../base/clock.ts';
import { readNamesOrEmpty } from '../../base/system/read-or-empty.ts';
import { undefinedIfMissing } from '../../base/files/is-missing.ts';
import { isGeneratedName } from '../../base/files/generated-name.ts';
import { removeFolder } from '../../base/files/remove-folder.ts';
import type { ContainerStatus, Mount } from '../cri/types.ts';
import { logPathOf } from './containers/container-config.ts';
import { DeletedLogs } from './deleted-logs/deleted-logs.ts';
import { hostsFile } from './containers/hosts-file.ts';
import { LogLinks } from './containers/log-links.ts';
import { releaseDevices } from './volumes/loop-device.ts';
import { unmountBelow } from './volumes/memory-volume.ts';
import { readLog } from './server/log-reader.ts';
import { volumeFolderOf } from './volume-paths.ts';

const terminationMessageBytesMax = 4096;
const podMessageBytesMax = 12 * 1024;
const lastLines = 80;
const exitMessageBytesMax = 2048;

/** Manages the files that the kubelet keeps for pods in its data folder. */
export class PodFiles {
  readonly deletedLogs: DeletedLogs;
  readonly logLinks: LogLinks | undefined;
  /** the folder with substitutes for hostPath volumes that the node cannot create at their real path */
  readonly standIns: string;
  /** the folder of seccomp profiles of the type Localhost */
  readonly seccompFolder: string;
  readonly #dataDir: string;
  readonly #clusterDomain: string;
  constructor(dataDir: string, clusterDomain: string, nodeLogs?: string) {
    this.logLinks = nodeLogs === undefined ? undefined : new LogLinks(nodeLogs);
    this.#dataDir = dataDir;
    this.standIns = join(dataDir, 'host-paths');
    this.seccompFolder = join(dataDir, 'seccomp');
    this.#clusterDomain = clusterDomain;
    this.deletedLogs = new DeletedLogs(join(dataDir, 'logs', 'deleted'), systemClock);
  }

  podDir(uid: string): string {
    return join(this.#dataDir, 'pods', uid);
  }

  /** Returns the pod's log folder, named as in /var/log/pods: namespace_name_uid. */
  logDir({ metadata }: Pod): string {
    return join(this.#dataDir, 'logs', 'pods', `${metadata?.namespace}_${metadata?.name}_${metadata?.uid}`);
  }

  async removeLogs(pod: Pod): Promise<void> {
    await rm(this.logDir(pod), { recursive: true, force: true });
  }

  /** Removes the termination message and the log of one run of a container, including its rotated files. */
  async removeRun(pod: Pod, container: string, attempt: number): Promise<void> {
    const log = join(this.logDir(pod), logPathOf(container, attempt));
    const names = await readNamesOrEmpty(dirname(log));
    const logs = names.map((name) => join(dirname(log), name)).filter((path) => path.startsWith(log));
    const message = this.#messagePath(pod.metadata?.uid ?? '', container, attempt);
    for (const path of [...logs, message]) await rm(path, { force: true });
    await this.logLinks?.prune();
  }

  #messagePath(uid: string, container: string, attempt: number): string {
    return join(this.podDir(uid), 'containers', container, String(attempt));
  }

  /** Writes a container's /etc/hosts and its termination message file, and returns the mounts for them. */
  async containerMounts(pod: Pod, container: Container, attempt: number, podIps: readonly string[]): Promise<Mount[]> {
    const uid = pod.metadata?.uid ?? '';
    const message = this.#messagePath(uid, container.name, attempt);
    await mkdir(join(message, '..'), { recursive: true });
    await writeFile(message, '');
    await chmod(message, 0o666); // every user of the container must be able to write it
    const containerPath = container.terminationMessagePath || '/dev/termination-log';
    // some containers, such as storage drivers, mount the machine's /dev. Only root can create a mount point there, so
    // without root such a container gets no /dev/termination-log
    const mountsDev = container.volumeMounts?.some(
      ({ name, mountPath }) =>
        resolve('/', mountPath) === '/dev' &&
        pod.spec?.volumes?.some((volume) => volume.name === name && volume.hostPath),
    );
    const canMountMessage =
      !mountsDev ||
      !containerPath.startsWith('/dev/') ||
      (await access('/dev', constants.W_OK).then(
        () => true,
        () => false,
      ));
    const mounts: Mount[] = canMountMessage ? [{ containerPath, hostPath: message }] : [];
    const mountsHosts = container.volumeMounts?.some(({ mountPath }) => mountPath === '/etc/hosts');
    if (mountsHosts || podIps.length === 0) return mounts;
    const hosts = join(this.podDir(uid), 'etc-hosts');
    const text = await hostsFile(pod, podIps, this.#clusterDomain);
    // running containers share this file, and would find it empty during a write, or after one on a full disk
    if (text !== (await readFile(hosts, 'utf8').catch(undefinedIfMissing))) await writeFile(hosts, text);
    await chmod(hosts, 0o644); // every user of the container must read it, whatever our umask is
    return [...mounts, { containerPath: '/etc/hosts', hostPath: hosts }];
  }

  /** Returns the termination messages by container id. They share a size limit, so that the pod status stays small. */
  async terminationMessages(pod: Pod, ended: readonly ContainerStatus[]): Promise<Map<string, string>> {
    const all = allContainers(pod);
    const messages = new Map<string, string>();
    for (const {
      id,
      exitCode,
      metadata: { name, attempt },
    } of ended) {
      const written = await this.terminationMessage(pod.metadata?.uid ?? '', name, attempt);
      const policy = all.find((each) => each.name === name)?.terminationMessagePolicy;
      const usesLog = written === '' && exitCode !== 0 && policy === 'FallbackToLogsOnError';
      const text = usesLog ? await this.exitMessage(pod, name, attempt) : written;
      messages.set(id, Buffer.from(text).toString('utf8', 0, Math.floor(podMessageBytesMax / all.length)));
    }
    return messages;
  }

  /** Returns the end of a container's termination message, or ''. */
  async terminationMessage(uid: string, container: string, attempt: number): Promise<string> {
    try {
      const file = await open(this.#messagePath(uid, container, attempt));
      try {
        const position = Math.max(0, (await file.stat()).size - terminationMessageBytesMax);
        const { buffer, bytesRead } = await file.read({ buffer: Buffer.alloc(terminationMessageBytesMax), position });
        return buffer.toString('utf8', 0, bytesRead);
      } finally {
        await file.close();
      }
    } catch {
      return '';
    }
  }

  /** Returns the end of a container's log, for use if the container wrote no termination message. */
  async exitMessage(pod: Pod, container: string, attempt: number): Promise<string> {
    const path = join(this.logDir(pod), logPathOf(container, attempt));
    const source = { path, clock: systemClock, signal: new AbortController().signal, isRunning: async () => false };
    const lines: Buffer[] = [];
    try {
      const options = { follow: false, previous: false, timestamps: false, tailLines: lastLines };
      for await (const line of readLog(source, options)) lines.push(line);
    } catch {
      return ''; // the log is empty or gone
    }
    return Buffer.concat(lines).subarray(-exitMessageBytesMax).toString();
  }

  /** Removes a finished pod's emptyDir volumes. They would otherwise use disk space until the pod is deleted. */
  async removeEmptyDirs(uid: string, pod: Pod | undefined): Promise<void> {
    for (const { name, emptyDir } of pod?.spec?.volumes ?? []) {
      if (emptyDir === undefined) continue;
      const folder = volumeFolderOf(this.podDir(uid), name);
      await unmountBelow(folder);
      await removeFolder(folder);
    }
  }

  async remove(uid: string, pod: Pod | undefined): Promise<void> {
    await releaseDevices(this.podDir(uid));
    await unmountBelow(this.podDir(uid));
    await removeFolder(this.podDir(uid));
    const deleted = pod ?? (await this.#podOfLogs(uid));
    if (deleted) await this.deletedLogs.keep(deleted, this.logDir(deleted));
    await this.logLinks?.prune();
  }

  /** Derives a pod's metadata from its log folder's name, for pods that were deleted while the kubelet was down. */
  async #podOfLogs(uid: string): Promise<Pod | undefined> {
    const names = await readNamesOrEmpty(join(this.#dataDir, 'logs', 'pods'));
    const [namespace, name] = names.find((each) => each.endsWith(`_${uid}`))?.split('_') ?? [];
    return name === undefined ? undefined : { metadata: { namespace, name, uid } };
  }

  /** Returns the uids of all pods with a folder or with logs here. */
  async uids(): Promise<string[]> {
    const folders = (await readNamesOrEmpty(join(this.#dataDir, 'pods'))).filter(isGeneratedName);
    const logs = await readNamesOrEmpty(join(this.#dataDir, 'logs', 'pods'));
    return [...folders, ...logs.flatMap((name) => /^[^_]+_[^_]+_([\w-]+)$/.exec(name)?.[1] ?? [])];
  }
}
