import { mkdir, rm, stat, symlink } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { readNamesOrEmpty } from '../../../base/system/read-or-empty.ts';
import type { ContainerConfig, PodSandboxConfig } from '../../cri/types.ts';

/**
 * Maintains the symlinks from `folder/containers` into `folder/pods`. Log collectors use them to find container logs:
 *
 *     /var/log/containers/web_shop_app-4f2a….log → /var/log/pods/shop_web_UID/app/0.log
 *
 * Containers can run without their links, so failures are ignored.
 */
export class LogLinks {
  readonly #links: string;
  readonly #pods: string;

  constructor(folder: string) {
    this.#links = join(folder, 'containers');
    this.#pods = join(folder, 'pods');
  }

  async add({ metadata: pod, logDirectory }: PodSandboxConfig, container: ContainerConfig, id: string): Promise<void> {
    const name = `${pod.name}_${pod.namespace}_${container.metadata.name}-${id}`.slice(0, 251);
    const log = join(this.#pods, basename(logDirectory), container.logPath ?? '');
    await mkdir(this.#links, { recursive: true })
      .then(() => symlink(log, join(this.#links, `${name}.log`)))
      .catch(() => {});
  }

  /** Removes the links of logs that are gone. */
  async prune(): Promise<void> {
    for (const name of await readNamesOrEmpty(this.#links)) {
      const link = join(this.#links, name);
      await stat(link).catch(() => rm(link, { force: true }).catch(() => {}));
    }
  }
}
