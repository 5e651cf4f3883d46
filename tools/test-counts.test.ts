import t from 'tap';
// @ts-expect-error the build's scripts have no types
import { countsOf, withoutPassed } from './test-counts.mjs';

const output = `# Subtest: outer
    ok 1 - an assertion
    # Subtest: inner
        ok 1 - an assertion
        ok 2 - an assertion
        1..2
    ok 2 - inner # time=1ms
    # measured: 3 ms
ok 1 - outer # time=2ms
ok 12 - containers # SKIP no runc
# Subtest: broken
    not ok 1 - an assertion
    not ok 2 - an assertion
not ok 13 - broken # time=1ms
`;

void t.test('countsOf counts tests, not their assertions', async (t) => {
  t.strictSame(countsOf(output, 1), {
    passed: 2,
    failed: 1,
    skipped: ['containers no runc'],
    measured: ['measured: 3 ms'],
  });
});

void t.test('countsOf counts a crash as a failure', async (t) => {
  t.strictSame(countsOf('ok 1 - first # time=1ms\n', 1), { passed: 1, failed: 1, skipped: [], measured: [] });
});

void t.test('withoutPassed keeps only the output of failed or unfinished tests', async (t) => {
  t.equal(withoutPassed(output), output.slice(output.indexOf('# Subtest: broken')));
  t.equal(withoutPassed('# Subtest: hangs\n    ok 1 - an assertion\n'), '# Subtest: hangs\n');
});
