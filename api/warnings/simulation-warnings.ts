import { parseCurve } from '../pods/simulated-use.ts';
import { parseDurationMs, settingsIn, simulateAnnotation } from '../pods/simulation.ts';

const isInteger = (text: string): boolean => /^-?\d+$/.test(text);
const isDuration = (text: string): boolean => parseDurationMs(text) !== undefined;
const isFail = (text: string): boolean => text === 'fail';
const isBoolean = (text: string): boolean => text === 'true' || text === 'false';
const isAmount = (text: string): boolean => parseCurve(text, undefined) !== undefined;

const checks = new Map([
  ['exit', isInteger],
  ['after', isDuration],
  ['term', (text) => text === 'ignore' || isInteger(text)],
  ['stop-after', isDuration],
  ['start', isFail],
  ['pull', isFail],
  ['ready', isBoolean],
  ['started', isBoolean],
  ['live', isBoolean],
  ['cpu', isAmount],
  ['memory', isAmount],
  ['every', isDuration],
]);

/** Names the first mistake in each `kuorum.dev/simulate` annotation. `path` is the field path of `annotations`. */
export function simulationWarnings(annotations: Readonly<Record<string, string>>, path: string): string[] {
  return Object.entries(annotations).flatMap(([key, text]) => {
    if (key !== simulateAnnotation && !key.startsWith(`${simulateAnnotation}.`)) return [];
    const mistake = Object.entries(settingsIn(text)).find(([name, value]) => !checks.get(name)?.(value));
    if (mistake === undefined) return [];
    const why = checks.has(mistake[0]) ? 'invalid value in' : 'unknown setting';
    return [`${path}[${key}]: ${why} ${JSON.stringify(mistake.join('='))}`];
  });
}
