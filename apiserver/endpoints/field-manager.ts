/** Finds the name of a request's field manager. */
import { memoized } from '../../base/memoized.ts';
import { byteLength } from '../../api/meta/names.ts';
import { fieldManagerLengthMax } from '../../api/meta/object-meta.ts';
import type { BodyContext } from '../request/body-context.ts';

const printable = /[\p{L}\p{M}\p{N}\p{P}\p{S} ]/u;
export const isPrintable = (character: string): boolean => printable.test(character);

/** The maximum number of cached user agents. */
const knownAgentsMax = 1_024;
const knownManagerOf = memoized(knownAgentsMax, managerOfAgent);

/** Returns the request's `fieldManager` parameter, or else its user agent up to the first slash. */
export const managerOf = (ctx: Pick<BodyContext, 'query' | 'headers'>): string =>
  ctx.query.get('fieldManager') || knownManagerOf(ctx.headers['user-agent'] ?? '');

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
