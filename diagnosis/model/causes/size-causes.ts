import { parseQuantity, unitsOf } from '../../../api/meta/quantity.ts';
import type { Pod, PodSpec } from '../../../api/types/core-v1.ts';
import { warning, type Cause } from './cause.ts';
import { firstCause } from './cluster-view.ts';
import { containersIn } from './spec-references.ts';

/** A memory or storage size below this is almost certainly a mistake. */
const bytesMin = 1_000_000n;

/** Returns a cause if a size is so small that its unit must be wrong. `title` is a phrase such as `memory limit`. */
export function sizeCause(title: string, size: string | undefined, field: string): Cause | undefined {
  const [, number, unit] = /^([\d.]+)(m|k|Ki|)$/.exec(size ?? '') ?? [];
  if (size === undefined || number === undefined) return undefined;
  const bytes = unitsOf(parseQuantity(size));
  if (bytes === 0n || bytes >= bytesMin) return undefined;
  const why =
    unit === 'm'
      ? `The suffix m means thousandths of a byte, not megabytes.`
      : `${unit === '' ? 'A number without a unit means bytes' : `The suffix ${unit} means kilobytes`}, so this is less than a megabyte.`;
  const meant = `${number}${Number(number) < 16 ? 'Gi' : 'Mi'}`;
  return warning(
    `has a ${title} of only ${size}${unit === '' ? ' bytes' : ''}`,
    why,
    `Write the unit Mi or Gi, such as ${meant}.`,
    { field },
  );
}

/** Checks the sizes in a pod's spec. The cause's `field` is relative to the pod. */
export const podSizeCause = (spec: PodSpec | undefined): Cause | undefined =>
  firstCause(
    [...containersIn(spec), [spec ?? {}, 'spec'] as const],
    ([{ resources }, path]: readonly [Pick<PodSpec, 'resources'>, string]) =>
      firstCause(['limit', 'request'] as const, (bound) =>
        firstCause(Object.entries({ memory: 'memory', 'ephemeral-storage': 'disk' }), ([name, title]) =>
          sizeCause(`${title} ${bound}`, resources?.[`${bound}s`]?.[name], `${path}.resources.${bound}s.${name}`),
        ),
      ),
  ) ??
  firstCause(spec?.volumes, ({ emptyDir }, i) =>
    sizeCause('sizeLimit', emptyDir?.sizeLimit ?? undefined, `spec.volumes.${i}.emptyDir.sizeLimit`),
  );

/** Returns a cause if the kubelet reports that it cannot resize a running pod. */
export function resizeCause({ status }: Pod): Cause | undefined {
  const stuck = status?.conditions?.find(({ type, reason }) => type.startsWith('PodResize') && reason);
  const orElse = stuck?.reason === 'Deferred' ? ', or make room on the node' : '';
  const advice = `Correct the new requests and limits${orElse}. The pod keeps its old size meanwhile.`;
  return (
    stuck && warning('cannot be resized', stuck.message ?? '', advice, { since: stuck.lastTransitionTime ?? undefined })
  );
}
