import t from 'tap';
import { checkOthersAreLost } from '../plan/plan-recovery.ts';
import { cutPaths, lossesText } from '../members/status/fault-tolerance.ts';
import type { Reports } from '../members/status/machine-report.ts';
import { reportsOf, tableOf } from '../members/testing/fake-machines.ts';

const serve = (names: string): string =>
  names
    .split('')
    .map((name) => `${name}:serves`)
    .join(' ');

void t.test('the status says which machine losses the cluster survives, using only what the machines report', (t) => {
  const cases = [
    ['AAA -w', serve('a'), /^The cluster does not survive the loss of a\. Add two more machines/],
    ['A b', serve('ab'), /^The cluster does not survive the loss of a\. Add one more machine/],
    ['A B', serve('ab'), /^The cluster does not survive the loss of a or b\. Add one more machine/],
    ['A b c', serve('a'), /^The cluster does not survive the loss of a\. Learners become voters/],
    ['A B C', serve('abc'), /^The cluster survives the loss of any one machine$/],
    ['A B C D E', serve('abcde'), /^The cluster survives the loss of any 2 machines$/],
    ['A B C', `${serve('ab')} c:stopped`, /loss of a or b\. Bring back the replicas of c with `kuorum up` there$/],
    ['A B C', serve('ab'), /`kuorum up` there\. If a machine is gone .* `kuorum machine remove c` instead$/],
    ['A B C', `${serve('ab')} c:learns`, /^The cluster does not survive the loss of a or b/],
    ['A B C', 'c:stopped', /^This machine cannot tell if the cluster serves, because no answer comes from a, b\./],
    ['A B C', 'a:waits b:stopped', /^The machines that answer have no majority, because no answer comes from c/],
    ['A B C', 'a:leads b:stopped c:stopped', /^The cluster has no majority/],
    ['A B C', 'a:serves', /^The cluster serves, but some voters are unreachable from here/],
    [
      'A B C d',
      'a:stopped b:stopped c:waits d:waits',
      /^The cluster has no majority, and takes no writes\. Bring back/,
    ],
    ['A B C', 'a:waits b:waits c:waits', /^A majority of the replicas runs, but none of them serves now/],
    ['A b c', 'a:waits b:stopped', /machines\. c may just have become a voter: .*`kuorum recover`$/],
  ] as const;
  for (const [text, answers, expected] of cases) {
    t.match(lossesText(tableOf(text), reportsOf(tableOf(text), answers)), expected, `${text}: ${answers}`);
  }
  t.end();
});

void t.test('whichever paths between voters are cut, the status names them and promises no survival', (t) => {
  const table = tableOf('A B C D E -w');
  const names = ['a', 'b', 'c', 'd', 'e'];
  const paths = names.flatMap((a, i) => names.slice(i + 1).map((b) => `${a} and ${b}`));
  const wrong = [];
  for (let mask = 0; mask < 2 ** paths.length; mask++) {
    const cut = paths.filter((_, i) => (mask >> i) & 1);
    const reports = new Map(
      [...reportsOf(table, serve('abcdew'))].map(([key, asked]) => {
        // the worker reaches only one voter, which is enough for it
        const reached = names.filter((other) => !cut.includes([key, other].sort().join(' and ')));
        const facts = { answering: key === 'w' ? ['a', 'w'] : reached };
        return [key, { ...asked, answer: { ...(asked as { answer: object }).answer, facts } }];
      }),
    ) as unknown as Reports;
    const named = cutPaths(table, reports).map((text) => text.split(' cannot ')[0]);
    const promises = lossesText(table, reports).startsWith('The cluster survives');
    if (named.join() !== cut.join() || promises !== (cut.length === 0)) wrong.push(cut);
  }
  t.strictSame(wrong, []);
  t.end();
});

void t.test('a recovery is refused if another machine could not be asked or has newer data', (t) => {
  const recover = (text: string, answers: string, lastIndex = 10): string => {
    const table = tableOf(text);
    return checkOthersAreLost({ ...table, own: 'a' }, reportsOf(table, answers), { votes: 1, lastIndex }).join('\n');
  };
  t.throws(() => recover('A B C', serve('bc')), /still has a majority and is serving on b and c/);
  t.throws(() => recover('A B C', serve('b')), /still has a majority and is serving on b\./);
  t.throws(
    () => recover('A B C', 'b:waits'),
    /majority of the replicas still have intact data\. Run `kuorum up` here and on b/,
  );
  t.throws(() => recover('A B C', 'b:stopped'), /majority of the replicas still have intact data/);
  t.throws(() => recover('A B C', 'b:refused'), /b is running but refused the request: refused/);
  t.throws(() => recover('A B C', 'c:unasked'), /c could not be asked/);
  t.throws(() => recover('A B C D E', 'b:waits', 9), /b has writes that this machine lacks\. Recover there/);
  t.match(recover('A B C D E', 'b:waits'), /^This removes the machines b, c, d, e\./);
  t.match(recover('A B C -w', 'b:damaged'), /b is reachable but has no majority\n {2}c does not answer \(timeout\)/);
  t.end();
});

void t.test('the advice to run `kuorum up` says "here" for the local machine', async (t) => {
  const table = tableOf('A B C');
  const textOnC = (answers: string): string => lossesText(table, reportsOf(table, answers), 'c');
  t.match(textOnC(`${serve('ab')} c:stopped`), /replicas of c with `kuorum up` here$/);
  t.match(textOnC('a:waits b:stopped c:stopped'), /replicas of b, c with `kuorum up` here and on b$/);
  t.match(textOnC(`${serve('ac')} b:stopped`), /replicas of b with `kuorum up` there$/);
});
