const units = [
  ['d', 86_400],
  ['h', 3600],
  ['m', 60],
  ['s', 1],
] as const;

/**
 * Formats an age as `5s`, `3m`, `2h10m` or `12d`. Ages of 1 to 9 hours or days also show the next smaller unit.
 * Ages of a minute or more omit the seconds, so that an idle dashboard page is redrawn only once a minute.
 */
export function ageText(ms: number): string {
  const seconds = Math.max(0, Math.floor(ms / 1000));
  const at = units.findIndex(([, size]) => seconds >= size);
  const [letter, size] = units[at] ?? ['s', 1];
  const count = Math.floor(seconds / size);
  const smaller = letter === 'd' || letter === 'h' ? units[at + 1] : undefined;
  const rest = smaller === undefined || count >= 10 ? 0 : Math.floor((seconds % size) / smaller[1]);
  return `${count}${letter}${rest > 0 && smaller !== undefined ? `${rest}${smaller[0]}` : ''}`;
}
