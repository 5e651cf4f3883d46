import type { PullProgress } from '../../node/images/pull-progress.ts';
import { sizeText } from '../../node/images/size-text.ts';

/** Returns `nginx:1.27` for `docker.io/library/nginx:1.27`. */
export const shortName = (name: string): string => name.replace(/^docker\.io\/(library\/)?/, '');

const percent = (pulls: readonly PullProgress[]): string => {
  const sum = (field: 'receivedBytes' | 'totalBytes'): number => pulls.reduce((all, pull) => all + pull[field], 0);
  return `${Math.floor((100 * sum('receivedBytes')) / Math.max(1, sum('totalBytes')))} %`;
};

/** Returns a string such as `pulling nginx:1.27 (40 %)`, or '' without pulls. */
export function pullsText(pulls: readonly PullProgress[]): string {
  const [first] = pulls;
  if (first === undefined) return '';
  return `pulling ${pulls.length === 1 ? shortName(first.name) : `${pulls.length} images`} (${percent(pulls)})`;
}

/** Returns a string such as `Pulling nginx:1.27: 12.0 MB of 60.1 MB`. */
export const pullLine = ({ name, receivedBytes, totalBytes }: PullProgress): string =>
  `Pulling ${shortName(name)}: ${sizeText(receivedBytes)} of ${sizeText(totalBytes)}`;
