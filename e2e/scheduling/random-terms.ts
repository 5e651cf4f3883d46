import type {
  Affinity,
  NodeSelectorRequirement,
  NodeSelectorTerm,
  PodAffinityTerm,
  Toleration,
  TopologySpreadConstraint,
} from '../../api/types/core-v1.ts';
import type { LabelSelector } from '../../api/types/meta-v1.ts';
import type { Dice } from './dice.ts';
import { hostLabel, zoneLabel, zones } from './random-nodes.ts';

export const namespaceNames = ['one', 'two', 'three'] as const;

function selectorOf(dice: Dice): LabelSelector {
  const expression = (): NonNullable<LabelSelector['matchExpressions']>[number] => {
    const operator = dice.of('In', 'NotIn', 'Exists', 'DoesNotExist');
    return { key: dice.of('app', 'tier'), operator, ...(operator.endsWith('In') && { values: [dice.of('a', 'b')] }) };
  };
  return {
    matchLabels: dice.maybe(0.6, (): Record<string, string> => ({ app: dice.of('a', 'b') })),
    matchExpressions: dice.maybe(0.4, () => [expression()]),
  };
}

function podTerm(dice: Dice): PodAffinityTerm {
  const keys = dice.of('match', 'mismatch', 'none', 'none', 'none');
  return {
    topologyKey: dice.of(hostLabel, zoneLabel, zoneLabel, 'disk'),
    labelSelector: keys === 'none' ? dice.maybe(0.95, () => selectorOf(dice)) : selectorOf(dice),
    namespaces: dice.maybe(0.2, () => [dice.of(...namespaceNames)]),
    namespaceSelector: dice.maybe(0.2, () => dice.of({}, { matchLabels: { team: 'x' } })),
    ...(keys === 'match' && { matchLabelKeys: ['rev'] }),
    ...(keys === 'mismatch' && { mismatchLabelKeys: ['rev'] }),
  };
}

function nodeRequirement(dice: Dice): NodeSelectorRequirement {
  if (dice.chance(0.2)) {
    return { key: 'generation', operator: dice.of('Gt', 'Lt'), values: [String(dice.below(6))] };
  }
  const [key, values] = dice.of<readonly [string, readonly string[]]>(['disk', ['ssd', 'hdd']], [zoneLabel, zones]);
  const operator = dice.of('In', 'In', 'NotIn', 'Exists', 'DoesNotExist');
  return { key, operator, ...(operator.endsWith('In') && { values: [dice.of(...values), dice.of(...values)] }) };
}

/** Returns a random node selector term. `hosts` are the node names that it may refer to. */
export function nodeTerm(dice: Dice, hosts: readonly string[]): NodeSelectorTerm {
  const fields = dice.maybe(0.1, () => [
    { key: 'metadata.name', operator: dice.of('In', 'NotIn'), values: [dice.of(...hosts)] },
  ]);
  return { matchExpressions: fields && dice.chance(0.5) ? undefined : [nodeRequirement(dice)], matchFields: fields };
}

export function randomAffinity(dice: Dice, hosts: readonly string[], share: number): Affinity {
  const weight = (): number => 1 + dice.below(100);
  const aboutPods = (): NonNullable<Affinity['podAffinity']> => ({
    requiredDuringSchedulingIgnoredDuringExecution: dice.maybe(share, () => [
      podTerm(dice),
      ...dice.some(1, () => podTerm(dice)),
    ]),
    preferredDuringSchedulingIgnoredDuringExecution: dice.maybe(share, () =>
      dice.some(2, () => ({ weight: weight(), podAffinityTerm: podTerm(dice) })),
    ),
  });
  return {
    nodeAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: dice.maybe(share, () => ({
        nodeSelectorTerms: [nodeTerm(dice, hosts), ...dice.some(1, () => nodeTerm(dice, hosts))],
      })),
      preferredDuringSchedulingIgnoredDuringExecution: dice.maybe(share, () =>
        dice.some(2, () => ({ weight: weight(), preference: nodeTerm(dice, hosts) })),
      ),
    },
    podAffinity: aboutPods(),
    podAntiAffinity: aboutPods(),
  };
}

export function randomSpread(dice: Dice): TopologySpreadConstraint[] {
  const keys = [hostLabel, zoneLabel, 'disk'].filter(() => dice.chance(0.4));
  return keys.map((topologyKey) => {
    const isStrict = dice.chance(0.7);
    return {
      topologyKey,
      maxSkew: 1 + dice.below(2),
      whenUnsatisfiable: isStrict ? 'DoNotSchedule' : 'ScheduleAnyway',
      labelSelector: selectorOf(dice),
      minDomains: isStrict ? dice.maybe(0.2, () => 1 + dice.below(4)) : undefined,
      matchLabelKeys: dice.maybe(0.2, () => ['rev']),
      nodeAffinityPolicy: dice.of('Honor', 'Ignore', undefined),
      nodeTaintsPolicy: dice.of('Honor', 'Ignore', undefined),
    };
  });
}

export const randomToleration = (dice: Dice): Toleration =>
  dice.of<Toleration>(
    { operator: 'Exists' },
    { key: 'dedicated', operator: 'Exists', effect: dice.of('NoSchedule', 'NoExecute', undefined) },
    { key: dice.of('dedicated', 'spot'), operator: 'Equal', value: dice.of('a', 'b', ''), effect: 'NoSchedule' },
    { key: dice.of('dedicated', 'spot'), value: dice.of('a', 'b') },
    { key: 'node.kubernetes.io/unschedulable', operator: 'Exists', effect: 'NoSchedule' },
  );
