import { isLabelValue, isQualifiedName } from '../../../api/meta/names.ts';
import type { Taint } from '../../../api/types/core-v1.ts';
import { didYouMean } from '../../../base/text/suggest.ts';
import { isStringOrStrings, isWrittenMap, type TreeRule, type Written } from './rule.ts';

export interface NodeMarks {
  readonly labels: Readonly<Record<string, string>>;
  readonly taints: readonly Taint[];
}

export interface NodeGroup extends NodeMarks {
  /** the first and last number of each range of nodes */
  readonly nodes: readonly (readonly [number, number])[];
}

class GroupError extends Error {}

const keys = ['nodes', 'labels', 'taints'];
const examples: Readonly<Record<string, string>> = {
  nodes: '[2, 4-6]',
  labels: '[disk=ssd]',
  taints: '[gpu=true:NoSchedule]',
};
const effects = ['NoSchedule', 'PreferNoSchedule', 'NoExecute'];
/** The labels that nodes set themselves. */
const ownLabel = /^((beta\.)?kubernetes\.io\/(hostname|os|arch)|kuorum\.dev\/.*)$/;

/** Returns the items of a list or of a comma-separated string. A map becomes `key=value` items. */
function itemsOf(name: string, value: Written = []): string[] {
  if (isStringOrStrings(value)) return [value].flat().flatMap((text) => text.split(',').map((item) => item.trim()));
  const pairs = Object.entries(value);
  if (name === 'labels' && isWrittenMap(value) && pairs.every(([, text]) => typeof text === 'string')) {
    return pairs.map(([key, text]) => `${key}=${text as string}`);
  }
  throw new GroupError(`${name} must be a list such as ${examples[name]}, not ${JSON.stringify(value)}`);
}

function rangeOf(item: string): [number, number] {
  const [, first, last = first] = /^(?:node-)?(\d+)(?:\s*-\s*(?:node-)?(\d+))?$/i.exec(item) ?? [];
  const range: [number, number] = [Number(first), Number(last)];
  if (range[0] >= 1 && range[1] >= range[0]) return range;
  throw new GroupError(`"${item}" is not a node; write node-2, 2 or a range such as 2-4`);
}

function pairOf(what: string, item: string): [string, string] {
  const [key = '', ...rest] = item.split('=');
  const value = rest.join('=');
  const [problem] = [...isQualifiedName(key), ...isLabelValue(value)];
  if (problem !== undefined) throw new GroupError(`the ${what} "${item}" is invalid: ${problem}`);
  if (what === 'label' && ownLabel.test(key)) throw new GroupError(`each node sets the label ${key} itself`);
  return [key, value];
}

function taintOf(item: string): Taint {
  const [, pair = '', written = ''] = /^(.*):([^:]*)$/.exec(item) ?? [];
  const effect = effects.find((each) => each.toLowerCase() === written.toLowerCase());
  if (effect === undefined) {
    throw new GroupError(
      `the taint "${item}" must have the form key=value:EFFECT, where EFFECT is one of ${effects.join(', ')}`,
    );
  }
  const [key, value] = pairOf('taint', pair);
  return { key, ...(value !== '' && { value }), effect };
}

function groupOf(written: Written): NodeGroup {
  if (!isWrittenMap(written)) throw new GroupError(`must have the keys ${keys.join(', ')}`);
  const group = new Map(Object.entries(written).map(([key, value]) => [key.toLowerCase(), value || []]));
  const unknown = [...group.keys()].find((key) => !keys.includes(key));
  if (unknown !== undefined) {
    throw new GroupError(`unknown key "${unknown}"; valid keys: ${keys.join(', ')}${didYouMean(unknown, keys)}`);
  }
  const items = (name: string): string[] => itemsOf(name, group.get(name));
  const nodes = items('nodes').map(rangeOf);
  if (nodes.length === 0) throw new GroupError('names no nodes; add a key such as "nodes: 2-4"');
  const labels = Object.fromEntries(items('labels').map((item) => pairOf('label', item)));
  return { nodes, labels, taints: items('taints').map(taintOf) };
}

/** Parses and validates `nodes.groups` of cluster.yaml. */
export const nodeGroups: TreeRule<readonly NodeGroup[]> = {
  fallback: [],
  readTree(written) {
    if (!Array.isArray(written)) return { problem: 'must be a list such as [{nodes: 2-4, labels: {disk: ssd}}]' };
    const value: NodeGroup[] = [];
    try {
      for (const group of written as readonly Written[]) value.push(groupOf(group));
      return { value };
    } catch (error) {
      if (!(error instanceof GroupError)) throw error;
      return { problem: `(group ${value.length + 1}): ${error.message}` };
    }
  },
};

export const taintId = ({ key, effect }: Taint): string => `${key}:${effect}`;

/** Returns the labels and taints of a node such as `node-2`. Later groups override earlier ones. */
export function marksOf(groups: readonly NodeGroup[], name: string): NodeMarks {
  const number = Number(name.slice('node-'.length));
  const own = groups.filter(({ nodes }) => nodes.some(([first, last]) => first <= number && number <= last));
  return {
    labels: Object.fromEntries(own.flatMap(({ labels }) => Object.entries(labels))),
    taints: [...new Map(own.flatMap(({ taints }) => taints).map((taint) => [taintId(taint), taint])).values()],
  };
}
