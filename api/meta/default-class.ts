import { createdMs } from './kube-object.ts';
import type { ObjectMeta } from '../types/meta-v1.ts';

interface Marked {
  readonly metadata?: ObjectMeta;
}

/** Returns the newest class that is marked as default, or the first by name if several are equally old. */
export function defaultClassOf(classes: readonly Marked[], annotations: readonly string[]): string | undefined {
  const isDefault = ({ metadata }: Marked): boolean =>
    annotations.some((annotation) => metadata?.annotations?.[annotation] === 'true');
  const nameOf = ({ metadata }: Marked): string => metadata?.name ?? '';
  const [newest] = classes
    .filter(isDefault)
    .sort((a, b) => createdMs(b) - createdMs(a) || (nameOf(a) < nameOf(b) ? -1 : 1));
  return newest?.metadata?.name;
}
