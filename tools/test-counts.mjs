// Reads the results of one test process from its TAP output.

/** Matches the TAP line of a `t.test` at any depth (it has `# time=`), or of a top-level assertion. */
const testResult = /^(?: +(?=.* # time=)|)(not )?ok \d+(?!\d|.* # SKIP)/gm;

/** Returns the numbers of passed and failed tests, the names of skipped ones, and the `measured: …` comments. */
export function countsOf(output, exitCode) {
  const results = [...output.matchAll(testResult)];
  const failed = results.filter(([, not]) => not !== undefined).length;
  return {
    passed: results.length - failed,
    // a crash prints no `not ok` line, so count a non-zero exit code as a failure
    failed: exitCode === 0 ? failed : Math.max(1, failed),
    skipped: [...output.matchAll(/^ *ok \d+ - (.*) # SKIP(.*)$/gm)].map((m) => `${m[1]}${m[2]}`),
    measured: [...output.matchAll(/^ *# (measured: .*)$/gm)].map((m) => m[1]),
  };
}

/**
 * Removes tap's excerpts of compiled code and the output of passed tests, so that the cause of a failure is printed
 * close to the test file's name.
 */
export const withoutPassed = (output) =>
  output
    .replace(/^( +)(?:source|generated):.*\n(?:\1 .*\n|\n)*/gm, '')
    .replace(/^( *)# Subtest.*\n(?:\1 .*\n|\n)*\1ok \d.*\n/gm, '')
    .replace(/^ *(ok \d.*)?\n/gm, '');
