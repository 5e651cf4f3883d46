import t from 'tap';
import { parseClusterConfig } from '../../state/config/cluster-config.ts';
import { layoutOf } from '../../state/layout/layout.ts';
import type { RemoteResult } from '../../link/remote-result.ts';
import { tableOf } from '../testing/fake-machines.ts';
import { disagreements, keyChangeObstacle } from './disagreements.ts';
import type { MachineFacts, MachineReport, Reports } from './machine-report.ts';
import { type KeyHashes, keyHashesIn, sharedSettingsOf } from './shared-settings.ts';

const { machines } = tableOf('A B C');

/** Each character of `letters` is an encryption provider: `-` is `identity`, and a letter is an aescbc key. */
const keysOf = (letters: string, resource = 'secrets'): KeyHashes =>
  keyHashesIn({
    resources: [
      {
        resources: [resource],
        providers: letters
          .split('')
          .map((secret) => (secret === '-' ? { identity: {} } : { aescbc: { keys: [{ name: 'key', secret }] } })),
      },
    ],
  });

const settingsOf = (yaml: string) => sharedSettingsOf(layoutOf(parseClusterConfig(yaml, '/cluster.yaml')));

function reportsOf(...all: (Partial<MachineFacts & MachineReport> | 'older' | 'silent')[]): Reports {
  return new Map(
    all.map((given, i): [string, RemoteResult<MachineReport>] => {
      const { key } = machines[i]!;
      if (given === 'silent') return [key, { state: 'no answer', why: '' }];
      const facts = { version: '1', settings: settingsOf(''), keys: {}, ...(given as object) } as MachineFacts;
      return [
        key,
        { state: 'answered', answer: { replicas: [], nodes: [], ...(given !== 'older' && { ...given, facts }) } },
      ];
    }),
  );
}

void t.test('status warns if machines differ in version, clock, settings or encryption keys', (t) => {
  const warnings = (...all: Parameters<typeof reportsOf>): string =>
    disagreements(machines, reportsOf(...all)).join('\n');
  const flag = (path: string) => ({ settings: settingsOf(`flags: {kube-apiserver: {audit-policy-file: ${path}}}`) });
  t.equal(warnings({}, { clockAheadMs: 900, settings: settingsOf('nodes: {count: 5}') }, 'silent'), '');
  t.equal(warnings(flag('/a/policy'), flag('/b/policy')), '', 'file paths may differ between machines');
  t.match(
    warnings({}, { version: '2' }, 'older'),
    /^The versions of Kuorum differ: 1 on a; 2 on b; an older one on c\./,
  );
  t.match(warnings({}, { clockAheadMs: -61_000 }), /^The clock of b is 61 s behind this machine's/);
  t.match(
    warnings({}, flag('/p'), {}),
    /^The setting flags.kube-apiserver differs: not set on a, c; --audit-policy-file on b\./,
  );
  t.match(
    warnings({}, { settings: settingsOf('timeouts: {election: 2s}') }),
    /timeouts.election differs: 1000ms on a; 2000ms on b/,
  );
  t.match(warnings({}, { hasWaitingKeys: true }), /^b does not use its edited encryption keys until/);
  t.match(warnings({}, { keys: keysOf('x-') }), /^a cannot read the secrets that b writes\. [^\n]*$/);
  t.end();
});

void t.test('a machine changes its encryption keys only if all machines can still read each other’s writes', (t) => {
  const cases: [before: string, wanted: string, other: string, obstacle: RegExp | undefined][] = [
    ['-', 'x-', '-', /^b could not read the secrets that this machine writes$/],
    ['-', '-x', '-', undefined],
    ['-', '-x', 'silent', undefined],
    ['-x', 'x-', '-x', undefined],
    ['-x', 'x-', 'silent', /^b does not answer, so it is unknown/],
    ['-x', 'x-', 'older', /^b does not report its keys/],
    ['-x', 'x-', '-y', /^b could not read/],
    ['x-', 'x', '-x', /^this machine could not read the secrets that b writes$/],
    ['x-', 'x', 'x-', undefined],
    ['x-', '-', 'x-', /^this machine could not read/],
  ];
  for (const [before, wanted, other, expected] of cases) {
    const reports = reportsOf({}, other === 'silent' || other === 'older' ? other : { keys: keysOf(other) });
    const obstacle = keyChangeObstacle(keysOf(before), keysOf(wanted), [machines[1]!], reports);
    t.match(
      obstacle ?? 'none',
      expected ?? /^none$/,
      `keys change from ${before} to ${wanted}; other machine: ${other}`,
    );
  }
  const reload = (before: string, wanted: string) =>
    keyChangeObstacle(keysOf(before), keysOf(wanted), [machines[1]!], reportsOf({}, 'silent'), true);
  t.match(reload('xy', 'x'), /^b does not answer, so it is unknown whether it still writes with a key/);
  t.equal(reload('x', 'xy'), undefined);
  const beside = (resource: string) =>
    keyChangeObstacle({}, keysOf('x-'), [machines[1]!], reportsOf({}, { keys: keysOf('-x', resource) }));
  t.strictSame(
    ['*.', '*.*', '*.apps'].map((each) => beside(each) === undefined),
    [true, true, false],
    'wildcard resources are matched',
  );
  t.end();
});
