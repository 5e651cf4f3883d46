import type { Container, Pod } from '../../api/types/core-v1.ts';
import type { Clock } from '../../base/clock.ts';
import { messageOf } from '../../client/api-errors.ts';
import type { CriClient } from '../cri/client.ts';
import { builtInRegistry } from '../images/hello/hello-image.ts';
import { imagesFolder } from '../images/images-folder.ts';
import { lastAnswerMs } from '../images/registry/last-answer.ts';
import { atMost } from './at-most.ts';
import { StartError, ensureImage, referencePattern } from './images/image-puller.ts';
import type { KubeletOptions } from './kubelet-options.ts';
import type { PodSources } from './sources/pod-sources.ts';
import { runsToCompletion } from './plan/runs-to-completion.ts';

export interface MissingImagesOptions {
  readonly cri: CriClient;
  readonly sources: PodSources;
  readonly clock: Clock;
  /** Returns true if any registry has answered a pull at least once since the cluster was created. */
  readonly hasAnswer: () => boolean;
}

/**
 * How long to wait for a registry's first answer before simulating the pod. Without a limit, a firewall that drops
 * packets would keep the pod waiting.
 */
const timeoutMs = 10_000;
const retryMs = 10_000;
const answerPollMs = 100;
/** How long a pull failure is cached for other pods with the same image. */
const failureCacheMs = 5000;
/** The maximum number of images that a message lists. */
const namedMax = 5;

/** Returns undefined if this node never simulates pods whose images are missing. */
export function missingImagesFor(
  { runtimeEndpoint, simulatesOfflineSinceMs: sinceMs }: KubeletOptions,
  parts: Omit<MissingImagesOptions, 'hasAnswer'>,
): MissingImages | undefined {
  if (runtimeEndpoint !== 'oci' || sinceMs === undefined) return undefined;
  return new MissingImages({ ...parts, hasAnswer: () => lastAnswerMs(imagesFolder()) >= sinceMs });
}

const imagesOf = ({ spec }: Pod): Container[] => {
  const containers = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])];
  return [...new Map(containers.map((container) => [container.image, container])).values()];
};

/** Returns a message that says how many pods are simulated and which images they lack. Undefined if `pods` is empty. */
function simulatedPodsText(pods: readonly Pod[], isMissing: (image: string) => boolean): string | undefined {
  if (pods.length === 0) return undefined;
  const used = [...new Set(pods.flatMap((pod) => imagesOf(pod).map(({ image = '' }) => image)))].sort();
  // no image has failed yet after a restart of the kubelet, or just before the pods start for real
  const images = used.some(isMissing) ? used.filter(isMissing) : used;
  const more = images.length - namedMax;
  const names = images.slice(0, namedMax).join(', ') + (more > 0 ? ` and ${more} more` : '');
  const [are, their] = pods.length === 1 ? ['1 pod is', 'its'] : [`${pods.length} pods are`, 'their'];
  return (
    `${are} simulated until ${their} images can be pulled, as no registry has answered yet: ${names}. ` +
    'To run without a network, load the images with `kuorum image load`'
  );
}

/**
 * Lets a new cluster work without a network. Until a registry has answered, pods with missing images are simulated, and
 * this class restarts them when the images arrive. Once a registry has answered, pods wait for images like in
 * Kubernetes.
 */
export class MissingImages {
  readonly #options: MissingImagesOptions;
  readonly #failures = new Map<string, { readonly atMs: number; readonly message: string }>();
  readonly #closing = new AbortController();
  #checking = Promise.resolve();
  #cancel = (): void => {};

  constructor(options: MissingImagesOptions) {
    this.#options = options;
  }

  /** True if no registry has answered yet. While offline, pods use local images regardless of their pull policy. */
  get isOffline(): boolean {
    return !this.#options.hasAnswer();
  }

  /** Returns why the pod must be simulated now. Undefined if it can run for real, or must wait for its images. */
  async reasonFor(pod: Pod): Promise<string | undefined> {
    // never simulate a Job, because it would succeed without running its program
    if (!this.isOffline || pod.spec?.containers.some((container) => runsToCompletion(pod, container))) return undefined;
    const failures = await Promise.all(
      imagesOf(pod).map(async (container) => {
        const message = await this.#failureOf(pod, container);
        return (
          message &&
          `no registry has answered this cluster yet, and image "${container.image}" is not here (${message})`
        );
      }),
    );
    return this.isOffline ? failures.find((failure) => failure !== undefined) : undefined;
  }

  describe(simulated: readonly Pod[]): string | undefined {
    return simulatedPodsText(simulated, (image) => this.#failures.has(image));
  }

  /** Restarts simulated pods as soon as they can run in real containers. */
  start(workers: { simulated(): Iterable<Pod>; startAnew(uid: string): void }): void {
    const check = async (): Promise<void> => {
      for (const pod of workers.simulated()) {
        if ((await this.reasonFor(pod)) === undefined) workers.startAnew(pod.metadata?.uid ?? '');
      }
    };
    let isChecking = false;
    this.#cancel = this.#options.clock.every(retryMs, () => {
      if (isChecking) return;
      isChecking = true;
      this.#checking = check()
        .catch(() => {}) // the runtime is unreachable; the next check retries
        .finally(() => (isChecking = false));
    });
  }

  async stop(): Promise<void> {
    this.#cancel();
    this.#closing.abort();
    await this.#checking;
  }

  async #failureOf(pod: Pod, container: Container): Promise<string | undefined> {
    const { cri, sources, clock } = this.#options;
    const { image = '' } = container;
    // invalid image names and built-in images are never pulled; any error shows in the pod's status
    if (!referencePattern.test(image) || image.startsWith(`${builtInRegistry}/`)) return undefined;
    if ((await cri.call('ImageStatus', { image: { image } })).image) return void this.#failures.delete(image);
    const known = this.#failures.get(image);
    if (known !== undefined && clock.monotonicMs() - known.atMs < failureCacheMs) return known.message;
    const context = {
      cri,
      pod,
      container,
      sources,
      nowMs: () => clock.monotonicMs(),
      event: () => {},
      isOffline: true,
    };
    let message: string | undefined = `no answer within ${timeoutMs / 1000} s`;
    const pulling = ensureImage(context).then(
      () => (message = undefined),
      // only a failed pull is a reason to simulate; other errors show in the pod's status
      (error: unknown) => {
        const isPull = error instanceof StartError && error.reason === 'ErrImagePull';
        message = isPull ? messageOf(error) : undefined;
      },
    );
    // stop waiting as soon as a registry answers, because pulling a large image can take long
    const { promise: answer, resolve: answered } = Promise.withResolvers<void>();
    const cancel = clock.every(answerPollMs, () => this.isOffline || answered());
    await atMost(timeoutMs, Promise.race([pulling, answer]), clock, this.#closing.signal).finally(cancel);
    if (message === undefined) this.#failures.delete(image);
    else this.#failures.set(image, { atMs: clock.monotonicMs(), message });
    return message;
  }
}
