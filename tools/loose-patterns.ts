/**
 * Finds patterns of tap's `match` that accept too much: `[]` accepts any array, `{}` any object, and `reason: 'Ready'`
 * also accepts 'NotReady'.
 */

/** Matches the start of an assertion whose second argument is a pattern. */
const call = /\b(?:t|test)\.(?:match|has|hasStrict|rejects|throws|resolveMatch)\(/g;
/** Matches a comment, a string, a regular expression, an empty pair of brackets, a bracket or a comma. */
const token =
  /\/\/.*|(['"`])(?:\\[^]|(?!\1)[^\\])*\1|(?<=[(,:[]\s*)\/(?:\\.|\[(?:\\.|[^\]\\])*\]|[^/\\\n])+\/|(?<=[,:[]\s*)(?:\[\]|\{\})|[()[\]{},]/g;

/** The values of these keys are identifiers, so a test should match them exactly, not as substrings. */
const nameKey = /\b(reason|type|phase|status|state|kind|name): $/;
const word = /^'[\w-]+'$/;

/** Returns the offsets of the loose patterns in the call whose arguments begin at `start`. */
function* inCall(text: string, start: number, matchesParts: boolean): Generator<number> {
  const open: string[] = [];
  let argument = 0;
  for (const { 0: found, index } of text.slice(start).matchAll(token)) {
    const at = start + index;
    const isName = matchesParts && word.test(found) && nameKey.test(text.slice(at - 12, at));
    if (found === '[]' || found === '{}' || isName) {
      // skip values inside a nested call, such as `f([])`, because they are not patterns
      if (argument === 1 && !open.includes('(')) yield at;
    } else if ('([{'.includes(found)) open.push(found);
    else if (')]}'.includes(found) && open.pop() === undefined) return;
    else if (found === ',' && open.length === 0) argument++;
  }
}

/** Returns the numbers of the lines with a loose pattern. */
export const loosePatterns = (text: string): number[] =>
  [...text.matchAll(call)]
    .flatMap(({ 0: opening, index }) => [...inCall(text, index + opening.length, opening.endsWith('.match('))])
    .map((offset) => text.slice(0, offset).split('\n').length);
