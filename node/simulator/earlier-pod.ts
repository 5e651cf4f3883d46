import { newId } from '../cri/record-ids.ts';
import { containerState, sandboxState, type ContainerConfig, type PodSandboxConfig } from '../cri/types.ts';
import type { ContainerRecord, SandboxRecord } from './records.ts';
import type { ImageStore } from './image-store.ts';

/** A pod whose containers ran earlier in a simulated runtime. The runtime has since lost its records of them. */
export interface EarlierPod {
  readonly config: PodSandboxConfig;
  readonly runtimeHandler: string;
  readonly ips: readonly string[];
  readonly containers: readonly {
    readonly id: string;
    readonly config: ContainerConfig;
    readonly startedAtMs: number;
    /** undefined if it was still running */
    readonly end: { readonly atMs: number; readonly exitCode: number } | undefined;
  }[];
}

/** Drops the environment and the Linux settings to keep the state file small. Simulated containers do not use them. */
export function keptConfig({ envs: _envs, linux: _linux, ...kept }: ContainerConfig): ContainerConfig {
  return kept;
}

/** Rebuilds the runtime's records of the pod. Also adds the containers' images to `images`, as if pulled. */
export function recordsOf(
  { config, runtimeHandler, ips, containers }: EarlierPod,
  images: ImageStore,
  nowMs: number,
): { readonly sandbox: SandboxRecord; readonly containers: readonly ContainerRecord[] } {
  const sandboxId = newId();
  const [ip = '', ...additionalIps] = ips;
  const state = containers.some(({ end }) => end === undefined) ? sandboxState.ready : sandboxState.notReady;
  const createdAtMs = Math.min(nowMs, ...containers.map(({ startedAtMs }) => startedAtMs));
  const records = containers.map(({ id, config: whole, startedAtMs, end }): ContainerRecord => {
    const image = images.add(whole.image.userSpecifiedImage || whole.image.image);
    const name = image.repoTags[0] ?? image.repoDigests[0] ?? '';
    return {
      id,
      sandboxId,
      config: { ...keptConfig(whole), image: { ...whole.image, image: name } },
      imageRef: image.repoDigests[0] ?? image.id,
      imageId: image.id,
      createdAtMs: startedAtMs,
      state: end ? containerState.exited : containerState.running,
      startedAtMs,
      finishedAtMs: end?.atMs ?? 0,
      exitCode: end?.exitCode ?? 0,
      linesLogged: 0,
    };
  });
  return {
    sandbox: { id: sandboxId, config, runtimeHandler, createdAtMs, ip, additionalIps, state },
    containers: records,
  };
}
