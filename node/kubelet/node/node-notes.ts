import { conditionOf } from '../../../api/meta/conditions.ts';
import type { Node, NodeCondition } from '../../../api/types/core-v1.ts';
import type { NodeInput } from './node-input.ts';

interface Note {
  readonly type: string;
  readonly textOf: (input: NodeInput) => string | undefined;
  readonly reason: string;
  /** the reason and message for status False, which applies when `textOf` returns undefined */
  readonly otherwise: readonly [reason: string, message: string];
}

const notes: readonly Note[] = [
  {
    type: 'kuorum.dev/Simulated',
    textOf: ({ simulationNote }) => simulationNote,
    reason: 'ContainersSimulated',
    otherwise: ['ContainersReal', 'containers are real, or simulated by choice'],
  },
  {
    type: 'kuorum.dev/Limited',
    textOf: ({ limitations = [] }) => (limitations.length > 0 ? limitations.join('; ') : undefined),
    reason: 'NotPossible',
    otherwise: ['NoLimitation', 'no container has needed an unavailable feature since the kubelet started'],
  },
];

/**
 * Returns the node conditions that tell users about simulated or limited containers. A condition that does not apply is
 * left out, or is set to False if the node already has it.
 */
export const noteConditions = (input: NodeInput, before: readonly NodeCondition[]): NodeCondition[] =>
  notes.flatMap(({ type, textOf, reason, otherwise }): NodeCondition[] => {
    const message = textOf(input);
    if (message !== undefined) return [{ type, status: 'True', reason, message }];
    if (!before.some((condition) => condition.type === type)) return [];
    return [{ type, status: 'False', reason: otherwise[0], message: otherwise[1] }];
  });

/** Joins the messages of the node's Simulated and Limited conditions that are True. Undefined if there are none. */
export function nodeNoteOf(node: Node): string | undefined {
  const texts = notes.flatMap(({ type }) => {
    const condition = conditionOf(node, type);
    return condition?.status === 'True' ? [condition.message ?? ''] : [];
  });
  return texts.length > 0 ? texts.join('; ') : undefined;
}
