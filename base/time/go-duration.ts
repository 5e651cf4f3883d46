const unitMs: Readonly<Record<string, number>> = {
  ns: 1e-6,
  us: 1e-3,
  '\u00b5s': 1e-3,
  '\u03bcs': 1e-3,
  ms: 1,
  s: 1000,
  m: 60_000,
  h: 3_600_000,
};

/** a number with its unit */
const part = /(\d+(?:\.\d*)?|\.\d+)(ns|us|[\u00b5\u03bc]s|ms|s|m|h)/g;

/** far more than any duration needs. The limit matters because matching a long run of digits takes quadratic time */
const durationCharactersMax = 100;

/** Returns the milliseconds of a Go duration such as `1h30m`; undefined if it is invalid or has a minus sign. */
export function goDurationMs(text: string): number | undefined {
  if (text.length > durationCharactersMax) return undefined;
  const unsigned = text.replace(/^\+/, '');
  if (unsigned === '0') return 0;
  const parts = [...unsigned.matchAll(part)];
  if (parts.length === 0 || parts.map(([whole]) => whole).join('') !== unsigned) return undefined;
  return parts.reduce((sum, [, count, unit]) => sum + Number(count) * (unitMs[unit ?? ''] ?? 0), 0);
}

/** Formats a duration in milliseconds as Go does: `15.012s`, `1m0s`, `900ms`, `0s`. */
export function goDurationText(ms: number): string {
  const whole = Math.round(ms);
  if (whole < 1000) return whole === 0 ? '0s' : `${whole}ms`;
  const hours = Math.floor(whole / 3_600_000);
  const minutes = Math.floor(whole / 60_000) % 60;
  const seconds = `${(whole % 60_000) / 1000}s`;
  return hours > 0 ? `${hours}h${minutes}m${seconds}` : minutes > 0 ? `${minutes}m${seconds}` : seconds;
}

/**
 * Returns the milliseconds of a duration in Kuorum's own flags and config files; undefined if the text is invalid.
 * It accepts Go's durations, optionally preceded by days (`1d12h`), and ignores spaces and letter case.
 */
export function ownDurationMs(text: string): number | undefined {
  if (text.length > durationCharactersMax) return undefined;
  const plain = text.replaceAll(' ', '').toLowerCase();
  const [, days, rest] = /^(\d+\.?\d*|\.\d+)d(.*)$/.exec(plain) ?? [];
  if (days === undefined) return goDurationMs(plain);
  const restMs = goDurationMs(`0s${rest}`);
  return restMs === undefined ? undefined : Number(days) * 86_400_000 + restMs;
}
