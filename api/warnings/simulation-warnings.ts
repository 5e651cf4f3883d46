import { loadAnnotation, parseCurve } from '../pods/simulated-use.ts';
import { parseDurationMs, simulateAnnotation, wordsIn } from '../pods/simulation.ts';
import type { ObjectMeta } from '../types/meta-v1.ts';

const isInteger = (text: string): boolean => /^-?\d+$/.test(text);
const isDuration = (text: string): boolean => parseDurationMs(text) !== undefined;
const isFail = (text: string): boolean => text === 'fail';
const isBoolean = (text: string): boolean => text === 'true' || text === 'false';
const isAmount = (text: string): boolean => parseCurve(text, undefined) !== undefined;

type Checks = ReadonlyMap<string, (text: string) => boolean>;

const loadChecks: Checks = new Map([
  ['cpu', isAmount],
  ['memory', isAmount],
  ['every', isDuration],
]);
const simulateChecks: Checks = new Map([
  ['exit', isInteger],
  ['after', isDuration],
  ['term', (text) => text === 'ignore' || isInteger(text)],
  ['stop-after', isDuration],
  ['start', isFail],
  ['pull', isFail],
  ['ready', isBoolean],
  ['started', isBoolean],
  ['live', isBoolean],
  ...loadChecks,
]);

/** Names the first mistake in the settings of the annotation at `path`. */
function mistakeIn(text: string, checks: Checks, path: string): string[] {
  for (const word of wordsIn(text)) {
    const [name = '', ...value] = word.split('=');
    if (checks.get(name)?.(value.join('='))) continue;
    return [`${path}: ${checks.has(name) ? 'invalid value in' : 'unknown setting'} ${JSON.stringify(word)}`];
  }
  return [];
}

/** Checks the annotations of a pod or pod template. `path` is the field path of `annotations`. */
export const simulationWarnings = (annotations: Readonly<Record<string, string>>, path: string): string[] =>
  Object.entries(annotations).flatMap(([key, text]) => {
    if (key === loadAnnotation)
      return [`${path}[${key}]: has no effect on a pod; annotate its owner, such as the Deployment`];
    const isOfContainer = key.startsWith(`${simulateAnnotation}.`);
    if (isOfContainer && wordsIn(text).includes('pull=fail'))
      return [`${path}[${key}]: most nodes ignore pull=fail for one container; set it in ${simulateAnnotation}`];
    const isSimulation = key === simulateAnnotation || isOfContainer;
    // `true` asks for a simulation without settings
    return isSimulation && text !== 'true' ? mistakeIn(text, simulateChecks, `${path}[${key}]`) : [];
  });

/** Checks a new or changed `kuorum.dev/load` annotation. An object of any kind may own pods, and so may have one. */
export function loadWarnings(meta: ObjectMeta | undefined, old?: ObjectMeta): string[] {
  const text = meta?.annotations?.[loadAnnotation];
  if (text === undefined || text === old?.annotations?.[loadAnnotation]) return [];
  return mistakeIn(text, loadChecks, `metadata.annotations[${loadAnnotation}]`);
}
