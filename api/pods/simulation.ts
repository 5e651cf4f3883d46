import { goDurationMs } from '../../base/time/go-duration.ts';

/**
 * Annotations that control how a simulated pod behaves, as `name=value` pairs:
 *
 *     kuorum.dev/simulate: "exit=1 after=2s"
 *     kuorum.dev/simulate.web: "cpu=250m memory=64Mi"   for the container `web` alone
 */
export const simulateAnnotation = 'kuorum.dev/simulate';

export const wordsIn = (text: string): string[] => text.match(/[^\s,]+/g) ?? [];

/** Returns `{exit: '1', after: '2s'}` for `exit=1 after=2s`. */
export function settingsIn(text: string): Record<string, string> {
  if (text === '') return {};
  const pairs = wordsIn(text).filter((word) => word.includes('='));
  return Object.fromEntries(pairs.map((word) => [word.slice(0, word.indexOf('=')), word.slice(word.indexOf('=') + 1)]));
}

/** Returns the settings of a container. Its own annotation overrides the pod's. */
export const simulationOf = (annotations: Readonly<Record<string, string>>, container: string) =>
  settingsIn(annotations[`${simulateAnnotation}.${container}`] ?? annotations[simulateAnnotation] ?? '');

/** Parses an argument of `sleep` (seconds, `2d`, `infinity`) or a Go duration. Undefined for other strings. */
export function parseDurationMs(text: string): number | undefined {
  if (/^inf(inity)?$/i.test(text)) return Infinity;
  const [, amount, days] = /^(\d+(?:\.\d*)?|\.\d+)(d?)$/.exec(text) ?? [];
  return amount === undefined ? goDurationMs(text) : Number(amount) * (days ? 86_400_000 : 1000);
}
