/** Finds assertions that cannot fail: in the pattern of tap's `match`, `[]` accepts any array and `{}` any object. */

/** Assertions whose second argument is such a pattern. */
const call = /\b(?:t|test)\.(?:match|has|hasStrict|rejects|throws|resolveMatch)\(/g;
/** A comment, a string, a regular expression, an empty pair of brackets, a bracket or a comma. */
const token =
  /\/\/.*|(['"`])(?:\\[^]|(?!\1)[^\\])*\1|(?<=[(,:[]\s*)\/(?:\\.|\[(?:\\.|[^\]\\])*\]|[^/\\\n])+\/|(?<=[,:[]\s*)(?:\[\]|\{\})|[()[\]{},]/g;

/** Returns the offsets of the empty patterns in the call whose arguments begin at `start`. */
function* inCall(text: string, start: number): Generator<number> {
  const open: string[] = [];
  let argument = 0;
  for (const { 0: found, index } of text.slice(start).matchAll(token)) {
    if (found === '[]' || found === '{}') {
      // the arguments of another call are no patterns
      if (argument === 1 && !open.includes('(')) yield start + index;
    } else if ('([{'.includes(found)) open.push(found);
    else if (')]}'.includes(found) && open.pop() === undefined) return;
    else if (found === ',' && open.length === 0) argument++;
  }
}

/** Returns the numbers of the lines with an empty pattern. */
export const emptyPatterns = (text: string): number[] =>
  [...text.matchAll(call)]
    .flatMap(({ 0: opening, index }) => [...inCall(text, index + opening.length)])
    .map((offset) => text.slice(0, offset).split('\n').length);
