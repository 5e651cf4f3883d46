import type { Pod } from '../../../api/types/core-v1.ts';
import { conditionOf, type AnyObject } from '../object.ts';
import { bad, causeByRules, guess, warning, type Cause, type Rule } from './cause.ts';
import { firstCause, missingCause, namespaceOf, abbreviatedList, type ClusterView } from './cluster-view.ts';

const loadAdvice = 'In Kuorum, `kuorum image load` adds an image from this machine.';

const pullRules: readonly Rule[] = [
  [
    /InvalidImageName/,
    'the name of its image is invalid',
    'Correct the name. It has the form registry/name:tag, in lowercase.',
  ],
  [
    /ErrImageNeverPull/,
    'its image is not on the node, and its pull policy is Never',
    `Correct the name, or change imagePullPolicy. ${loadAdvice}`,
  ],
  [
    /toomanyrequests|rate limit|\b429\b/i,
    'the registry rate-limits pulls of its image',
    'Log in with imagePullSecrets, use a mirror, or wait.',
  ],
  [
    /no match(ing manifest)? for|no image for/i,
    "its image is not built for the node's platform",
    'Build the image for this architecture.',
  ],
  [
    /x509|certificate|HTTP response to HTTPS|wrong version number/i,
    'the node does not trust the registry of its image',
    "Give the nodes the registry's CA, or configure the registry as insecure.",
  ],
  [
    /unauthori[sz]ed|denied|authentication|forbidden|\b40[13]\b/i,
    'the registry refuses access to its image',
    guess('Check the name, and add a Secret with the registry credentials to imagePullSecrets.'),
  ],
  [
    /no such host|timeout|timed out|refused|unreachable|offline|dial|ENOTFOUND|EAI_AGAIN|ENETUNREACH/i,
    'its image is not on the node, and its registry does not answer',
    guess(`Check the image's name and tag, and whether nodes reach the registry. ${loadAdvice}`),
  ],
  [
    /not found|manifest unknown|does not exist|\b404\b/i,
    'its image does not exist',
    'Correct the name or the tag, or push the image.',
  ],
  [/no space left/i, 'the node has no disk space for its image', 'Free disk space on the node.'],
];

export const imageReasons: ReadonlySet<string> = new Set([
  'ErrImagePull',
  'ImagePullBackOff',
  'InvalidImageName',
  'ErrImageNeverPull',
  'ImageInspectError',
  'RegistryUnavailable',
]);

/** Returns why an image cannot be pulled. `status` is the reason and the message of the waiting container. */
export function imageCause(pod: Pod, image: string, field: string, status: string, cluster: ClusterView): Cause {
  const pull = cluster.events(pod).findLast(({ message }) => message.startsWith(`Failed to pull image "${image}"`));
  const why = pull?.message ?? status;
  // remove the image's URL and name, so that a word in them, such as `timeout`, cannot match a rule
  const said = `${status} ${why}`.replaceAll(image, '').replaceAll(/\/v2\/\S+|\S*\/(manifests|blobs)\/\S+/g, '');
  const cause =
    causeByRules(pullRules, 'cannot start: ', said) ??
    bad('cannot start: its image cannot be pulled', why, guess(`Check the name of the image. ${loadAdvice}`));
  const login = firstCause(pod.spec?.imagePullSecrets, ({ name = '' }, i) =>
    missingCause(
      'cannot pull its image',
      { kind: 'Secret', namespace: namespaceOf(pod), name, field: `spec.imagePullSecrets.${i}` },
      cluster,
    ),
  );
  // the node pulls even if a pull Secret is missing, so report that Secret only if the registry requires a login
  const wantsLogin = cause.advice.includes('imagePullSecrets');
  if (wantsLogin && login !== undefined) return { ...login, why: `${login.why} ${why}` };
  const logins = abbreviatedList((pod.spec?.imagePullSecrets ?? []).map(({ name = '' }) => name));
  const advice =
    wantsLogin && logins !== ''
      ? guess(`Check the image's name, and that the pull Secret ${logins} has a valid login for this registry.`)
      : cause.advice;
  return { ...cause, id: `image ${image}`, why, advice, field };
}

/**
 * Reports a pod that Kuorum simulates because its image is missing and no registry has answered yet. Such a pod looks
 * ready, but its programs do not run. A pod that is simulated on purpose does not have the condition.
 */
export function simulationCause(pod: Pod): Cause | undefined {
  const condition = conditionOf(pod as AnyObject, 'kuorum.dev/Simulated');
  if (condition?.status !== 'True') return undefined;
  return warning(
    'is only simulated: its image is not on the node, and no registry answers',
    `The pod is simulated: ${condition.message}.`,
    `Check the image's name and tag. ${loadAdvice}`,
    { field: 'spec.containers' },
  );
}
