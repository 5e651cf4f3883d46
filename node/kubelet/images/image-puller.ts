import { imageTag } from '../../../api/pods/image-tag.ts';
import type { Container, Pod, Secret } from '../../../api/types/core-v1.ts';
import { messageOf } from '../../../client/api-errors.ts';
import type { CriClient } from '../../cri/client.ts';
import type { Image, PodSandboxConfig } from '../../cri/types.ts';
import type { PodSources } from '../sources/pod-sources.ts';
import { credentialsFor } from './pull-credentials.ts';
import { reportPullProgress } from './pull-events.ts';

/** Thrown when a container cannot start. `reason` appears in the container's status. */
export class StartError extends Error {
  override name = 'StartError';
  readonly reason: string;
  constructor(reason: string, message: string, options?: ErrorOptions) {
    super(message, options);
    this.reason = reason;
  }
}

/** A pull has failed. `image` is the container's own, or that of one of its volumes. */
export class PullError extends StartError {
  readonly image: string;
  constructor(image: string, message: string, options?: ErrorOptions) {
    super('ErrImagePull', message, options);
    this.image = image;
  }
}

const pullSecretTypes = new Set<string | undefined>(['kubernetes.io/dockerconfigjson', 'kubernetes.io/dockercfg']);
const pullTimeoutMs = 15 * 60_000;
/**
 * Matches `registry:5000/path/of/image:tag@sha256:…`.
 * Each part of the pattern can end at only one position, so no input causes catastrophic backtracking.
 */
export const referencePattern =
  /^(([a-zA-Z0-9.-]+|\[[0-9a-fA-F:]+\])(:\d+)?\/)?[a-z0-9]+([._-]+[a-z0-9]+)*(\/[a-z0-9]+([._-]+[a-z0-9]+)*)*(:[\w][\w.-]{0,127})?(@[a-z0-9+._-]+:[0-9a-fA-F]{32,})?$/;

/** Returns the pull policy. The default is `Always` for the tag `latest`, and `IfNotPresent` otherwise. */
export const pullPolicyOf = ({ imagePullPolicy, image = '' }: Container): string =>
  imagePullPolicy || (imageTag(image) === 'latest' ? 'Always' : 'IfNotPresent');

/** Reads the pod's pull secrets. An unreadable one causes only a warning, because the pull may not need it. */
async function pullSecrets({ pod, sources, event }: PullContext): Promise<Secret[]> {
  const { imagePullSecrets = [] } = pod.spec ?? {};
  const names = imagePullSecrets.flatMap(({ name }) => (name ? [name] : []));
  const found = await Promise.all(
    names.map((name) => sources.secret(pod.metadata?.namespace ?? '', name).catch(() => undefined)),
  );
  const missing = names.filter((_, i) => found[i] === undefined);
  if (missing.length > 0) {
    const what = `Unable to retrieve some image pull secrets (${missing.join(', ')})`;
    event('Warning', 'FailedToRetrieveImagePullSecret', `${what}; attempting to pull the image may not succeed.`);
  }
  return found.filter((secret): secret is Secret => pullSecretTypes.has(secret?.type));
}

/** Tries the pull with each matching registry credential in turn. If all fail, the error lists their reasons. */
async function pull(context: PullContext, image: string): Promise<string> {
  const { cri, sandboxConfig } = context;
  const logins = credentialsFor(image, await pullSecrets(context));
  const failures = new Set<string>();
  for (const auth of logins.length > 0 ? logins : [undefined]) {
    try {
      const request = { image: { image }, auth, sandboxConfig };
      return (await cri.call('PullImage', request, { timeoutMs: pullTimeoutMs })).imageRef;
    } catch (error) {
      failures.add(messageOf(error));
    }
  }
  const all = [...failures].join(', ');
  throw new Error(failures.size > 1 ? `[${all}]` : all);
}

export interface PulledImage {
  /** the runtime's name of the image */
  readonly ref: string;
  /** the image's default user, as a number or a name */
  readonly user: number | string;
  /** the duration of the pull; undefined if the image was already present */
  readonly tookMs: number | undefined;
}

/** Returns the image's user, or 0 (root) if the image specifies none. */
const userOf = (image: Image | undefined): number | string => image?.username || (image?.uid?.value ?? 0);

export interface PullContext {
  readonly cri: CriClient;
  readonly pod: Pod;
  readonly container: Container;
  /** the pod's sandbox configuration, if there is one */
  readonly sandboxConfig?: PodSandboxConfig;
  readonly sources: PodSources;
  readonly nowMs: () => number;
  readonly event: (type: 'Normal' | 'Warning', reason: string, message: string) => void;
  /** true if no registry can be reached; in that case, a local image is used even with the pull policy `Always` */
  readonly isOffline?: boolean;
}

/** Pulls the container's image if its pull policy requires that. */
export async function ensureImage(context: PullContext): Promise<PulledImage> {
  const { cri, container, sandboxConfig, nowMs, event, isOffline = false } = context;
  const annotations = sandboxConfig?.annotations;
  const image = container.image ?? '';
  if (!referencePattern.test(image)) {
    throw new StartError(
      'InvalidImageName',
      `Failed to apply default image tag "${image}": couldn't parse image name "${image}": invalid reference format`,
    );
  }
  const policy = pullPolicyOf(container);
  const present = await cri.call('ImageStatus', { image: { image, annotations } }).catch((error: unknown) => {
    throw new StartError('ImageInspectError', `Failed to inspect image "${image}": ${messageOf(error)}`);
  });
  if (present.image && (policy !== 'Always' || isOffline)) {
    event('Normal', 'Pulled', `Container image "${image}" already present on machine`);
    return { ref: present.image.id, user: userOf(present.image), tookMs: undefined };
  }
  if (policy === 'Never') {
    throw new StartError('ErrImageNeverPull', `Container image "${image}" is not present with pull policy of Never`);
  }
  event('Normal', 'Pulling', `Pulling image "${image}"`);
  const startedMs = nowMs();
  const stopReporting = reportPullProgress(image, (message) => event('Normal', 'Pulling', message));
  try {
    const imageRef = await pull(context, image).finally(stopReporting);
    const tookMs = Math.round(nowMs() - startedMs);
    event('Normal', 'Pulled', `Successfully pulled image "${image}" in ${tookMs}ms`);
    const { image: pulled } = await cri.call('ImageStatus', { image: { image, annotations } });
    return { ref: pulled?.id ?? imageRef, user: userOf(pulled), tookMs };
  } catch (error) {
    throw new PullError(image, messageOf(error), { cause: error });
  }
}
