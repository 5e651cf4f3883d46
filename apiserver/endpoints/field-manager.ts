/** Finds the manager's name for the fields that a request sets. */
import { byteLength } from '../../api/meta/names.ts';
import { fieldManagerLengthMax } from '../../api/meta/object-meta.ts';
import type { BodyContext } from '../request/body-context.ts';

const printable = /[\p{L}\p{M}\p{N}\p{P}\p{S} ]/u;
export const isPrintable = (character: string): boolean => printable.test(character);

/** The maximum number of cached user agents. */
const knownAgentsMax = 1_024;
const knownAgents = new Map<string, string>();

/** Returns the request's fieldManager, or the first word of its user agent. */
export function managerOf(ctx: Pick<BodyContext, 'query' | 'headers'>): string {
  const named = ctx.query.get('fieldManager');
  if (named) return named;
  const agent = ctx.headers['user-agent'] ?? '';
  const known = knownAgents.get(agent);
  if (known !== undefined) return known;
  if (knownAgents.size >= knownAgentsMax) knownAgents.clear();
  const manager = managerOfAgent(agent);
  knownAgents.set(agent, manager);
  return manager;
}

function managerOfAgent(agent: string): string {
  const [program = ''] = agent.split('/');
  let manager = '';
  let bytes = 0;
  for (const character of program) {
    if (!isPrintable(character)) continue;
    bytes += byteLength(character);
    if (bytes > fieldManagerLengthMax) break;
    manager += character;
  }
  return manager;
}
