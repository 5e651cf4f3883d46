import { newBadRequest } from '../../api/meta/status.ts';
import { allContainers } from '../../api/pods/containers.ts';
import type { Pod } from '../../api/types/core-v1.ts';

const namesOf = (pod: Pod): string[] => allContainers(pod).map(({ name }) => name);

/** Returns the requested container, or the only one. Throws 400 if it does not exist, or if the choice is ambiguous. */
export function chosenContainer(pod: Pod, asked: string): string {
  const podName = pod.metadata?.name ?? '';
  if (asked !== '') {
    if (namesOf(pod).includes(asked)) return asked;
    throw newBadRequest(`container ${asked} is not valid for pod ${podName}`);
  }
  const [first, ...others] = pod.spec?.containers ?? [];
  if (first === undefined) throw newBadRequest(`a container name must be specified for pod ${podName}`);
  if (others.length === 0) return first.name;
  const names = namesOf(pod).join(' ');
  throw newBadRequest(`a container name must be specified for pod ${podName}, choose one of: [${names}]`);
}
