/** The number of edits that turn `a` into `b`. An edit changes, adds or removes a letter, or swaps two neighbours. */
function editDistance(a: string, b: string): number {
  const rows: number[][] = [Array.from({ length: b.length + 1 }, (_, column) => column)];
  for (let i = 1; i <= a.length; i++) {
    const row = [i];
    for (let j = 1; j <= b.length; j++) {
      const above = rows[i - 1]!;
      const isSame = a[i - 1] === b[j - 1];
      row[j] = Math.min(above[j]! + 1, row[j - 1]! + 1, above[j - 1]! + (isSame ? 0 : 1));
      const isSwapped = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1];
      if (isSwapped) row[j] = Math.min(row[j]!, rows[i - 2]![j - 2]! + 1);
    }
    rows.push(row);
  }
  return rows[a.length]![b.length]!;
}

const lettersMax = 100;

/** Returns the known name that `word` is probably a typo of; undefined if more than a third of the letters differ. */
export function closest(word: string, known: Iterable<string>): string | undefined {
  if (word.length > lettersMax) return undefined;
  const wanted = word.toLowerCase();
  let best: { name: string; distance: number } | undefined;
  for (const name of known) {
    const distance = editDistance(wanted, name.toLowerCase());
    const isClose = distance <= Math.max(1, Math.floor(Math.max(word.length, name.length) / 3));
    if (isClose && distance < (best?.distance ?? Infinity)) best = { name, distance };
  }
  return best?.name;
}

/** Returns a hint such as ` (did you mean --name?)`, or '' if no known name is similar. */
export function didYouMean(word: string, known: Iterable<string>, dashes = ''): string {
  const name = closest(word, known);
  return name === undefined ? '' : ` (did you mean ${dashes}${name}?)`;
}
