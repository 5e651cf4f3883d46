/** Compares the clocks, versions, settings and encryption keys of machines. Does no I/O. */
import type { Machine } from '../../state/config/machine-table.ts';
import { answerOf } from '../../link/remote-result.ts';
import type { Reports } from './machine-report.ts';
import { type KeyHashes, unencrypted } from './shared-settings.ts';

/** The clock skew that causes a warning. Equals the default of `timeouts.lease`. */
const clockGapMsMax = 5000;

const keysFor = (keys: KeyHashes, resource: string): readonly string[] =>
  keys[resource] ?? keys[resource.replace(/^[^.]*/, '*')] ?? keys['*.*'] ?? [unencrypted];

const resourcesOf = (a: KeyHashes, b: KeyHashes): string[] => [...new Set([...Object.keys(a), ...Object.keys(b)])];

/** Returns a resource that `writer` stores with an encryption key (or lack of one) that `reader` does not accept. */
export const unreadable = (writer: KeyHashes, reader: KeyHashes): string | undefined =>
  resourcesOf(writer, reader)
    .find((resource) => !keysFor(reader, resource).includes(keysFor(writer, resource)[0] ?? ''))
    ?.replace(/\.$/, '');

export const keyAdvice =
  'Change the keys in two rounds: first add the new key after the current provider on every machine with a replica, and restart ' +
  'those machines one by one unless they reload their keys automatically. Then move the new key to the front in the same way';

/** Returns why two machines cannot share a store with these keys; undefined if they can. */
export function keyConflict(own: KeyHashes, name: string, theirs: KeyHashes): string | undefined {
  const written = unreadable(own, theirs);
  if (written !== undefined) return `${name} could not read the ${written} that this machine writes`;
  const read = unreadable(theirs, own);
  return read && `this machine could not read the ${read} that ${name} writes`;
}

/**
 * Returns why this machine must not change its keys from `before` to `wanted` now; undefined if it may. With `canWait`
 * (a live reload), no key may be dropped while another machine is unreachable. At startup `canWait` is false, because
 * this machine must be able to start while all others are down.
 */
export function keyChangeObstacle(
  before: KeyHashes,
  wanted: KeyHashes,
  others: readonly Machine[],
  reports: Reports,
  canWait = false,
): string | undefined {
  const dropsKey = resourcesOf(before, wanted).some((each) =>
    keysFor(before, each).some((key) => !keysFor(wanted, each).includes(key)),
  );
  const writesAsBefore = resourcesOf(before, wanted).every(
    (each) => keysFor(before, each)[0] === keysFor(wanted, each)[0],
  );
  const obstacles = others.map(({ key, name }) => {
    const report = answerOf(reports.get(key));
    if (report?.facts?.keys !== undefined) return keyConflict(wanted, name, report.facts.keys);
    if (writesAsBefore && !(canWait && dropsKey)) return undefined;
    const doubt = writesAsBefore
      ? 'still writes with a key that this machine drops'
      : 'could read what this machine writes';
    return `${name} ${report ? 'does not report its keys' : 'does not answer'}, so it is unknown whether it ${doubt}`;
  });
  return obstacles.find((obstacle) => obstacle !== undefined);
}

/** Returns `1s on a, b; 2s on c`, or undefined if all values are the same. */
function differing(values: readonly (readonly [name: string, value: string])[]): string | undefined {
  const groups = [...Map.groupBy(values, ([, value]) => value)];
  if (groups.length < 2) return undefined;
  return groups.map(([value, pairs]) => `${value} on ${pairs.map(([name]) => name).join(', ')}`).join('; ');
}

/** Returns a warning for each difference among the machines that have answered. `reports` includes this machine's. */
export function disagreements(machines: readonly Machine[], reports: Reports): string[] {
  const all = machines.flatMap(({ key, name }) => {
    const report = answerOf(reports.get(key));
    return report === undefined ? [] : { name, ...report };
  });
  const versions = differing(all.map(({ name, facts }) => [name, facts?.version ?? 'an older one']));
  const clocks = all.flatMap(({ name, clockAheadMs = 0 }) => {
    if (Math.abs(clockAheadMs) <= clockGapMsMax) return [];
    const gap = `${Math.round(Math.abs(clockAheadMs) / 1000)} s ${clockAheadMs > 0 ? 'ahead of' : 'behind'}`;
    return `The clock of ${name} is ${gap} this machine's. Set the clocks, for example with \`sudo timedatectl set-ntp true\``;
  });
  const settings = [...new Set(all.flatMap(({ facts }) => Object.keys(facts?.settings ?? {})))].flatMap((key) => {
    const values = differing(
      all.flatMap(({ name, facts }) => (facts?.settings[key] ? [[name, facts.settings[key]]] : [])),
    );
    return values
      ? `The setting ${key} differs: ${values}. On each machine to change, edit cluster.yaml, then run \`kuorum down\` and \`kuorum up\``
      : [];
  });
  const keys = all.flatMap((reader) => {
    const conflicts = all.flatMap(({ name, facts }) => {
      const resource = facts?.keys && reader.facts?.keys && unreadable(facts.keys, reader.facts.keys);
      return resource
        ? `${reader.name} cannot read the ${resource} that ${name} writes. Give both the same encryption keys`
        : [];
    });
    return conflicts.slice(0, 1);
  });
  const waiting = all.flatMap(({ name, facts }) =>
    facts?.hasWaitingKeys === true
      ? `${name} does not use its edited encryption keys until they are compatible with the keys of all other machines. ${keyAdvice}`
      : [],
  );
  const upgrade = versions
    ? [`The versions of Kuorum differ: ${versions}. Run \`kuorum upgrade\` on the machines that are behind`]
    : [];
  return [...upgrade, ...clocks, ...settings, ...keys, ...waiting];
}
