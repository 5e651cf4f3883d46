import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { faultNames } from '../faults/fault-table.ts';
import { guide } from '../testing/guide-files.ts';
import { parseScenario, readScenario } from './read-scenario.ts';

const text = `setup:
  - run: ./seed.sh
faults:
  - kill
  - { Fault: Pod-Cut, target: { app: web, v: 007 }, count: all, namespace: shop, at: 1m 30s, duration: 1 s - 2.5s }
expect:
  - writesResumeWithin: 500ms
  - { ready: Deployment/web, within: 5s }
`;

void t.test('readScenario accepts byte order marks, UTF-16, CR, CR LF and a trailing ---', async (t) => {
  const folder = t.testdir({
    plain: text,
    windows: `\ufeff${text.replaceAll('\n', '\r\n')}`,
    powershell: Buffer.from(`\ufeff${text}`, 'utf16le'),
    mac: text.replaceAll('\n', '\r'),
    markers: `${text}---\n# nothing more\n`,
  });
  for (const name of ['plain', 'windows', 'powershell', 'mac', 'markers']) {
    const file = join(folder, name);
    const { setUp, faults, expect } = readScenario(file);
    t.strictSame(setUp, [{ place: `${file}:2`, run: './seed.sh' }], name);
    t.hasStrict(faults, [
      { fault: 'kill', place: `${file}:4` },
      {
        fault: 'pod-cut',
        target: 'app=web,v=007',
        count: 'all',
        namespace: 'shop',
        atMs: 90_000,
        durationMs: [1000, 2500],
      },
    ]);
    t.hasStrict(expect, [{ writesResumeWithinMs: 500 }, { ready: 'deployment/web', withinMs: 5000 }]);
  }
});

const mistakes: readonly (readonly [text: string, message: string])[] = [
  ['# nothing\n', '1: the file is empty'],
  ['gap: 1s', '1: the scenario needs a list "faults"'],
  ['faults: []\n---\nfaults: []', '2: the file has several documents'],
  ['faults:\n\t- kill', '2: Tabs are not allowed'],
  ['faults:\n- fault:\u00a0kill', '2: this line has a no-break space'],
  ['faults: []\nexpects: []', '2: the key "expects" is unknown (did you mean expect?)'],
  ['faults: []\nFaults: []', '2: the key "faults" appears twice'],
  ['faults:\n  fault: kill', '1: faults must be a list'],
  ['faults:\n- kill\n- kil', '3: the fault "kil" is unknown (did you mean kill?)'],
  ['faults:\n- fault: kill\n  target:', '3: the key "target" has no value'],
  ['faults:\n- fault: kill\n  target: *all', '3: target names an anchor that does not exist'],
  ['faults:\n- fault: kill\n  duration: 5', '3: duration must be a time'],
  ['faults:\n- fault: kill\n  duration: -5s', '3: duration must be a time'],
  ['faults:\n- fault: kill\n  duration: 5s-1s', '3: duration must be a time, or a range'],
  ['faults:\n- fault: kill\n  target: app=web', '3: target of kill must be leader, follower or a replica'],
  [
    'faults:\n- fault: node-cut\n  target: leader',
    '3: target of node-cut must be a node, such as node-1, not "leader". To hit a replica',
  ],
  ['faults:\n- fault: node-cut\n  target: {a: b}', '3: target of node-cut must be a node, such as node-1, not labels'],
  ['faults:\n- fault: pod-kill', '2: the fault pod-kill needs the labels of its pods'],
  ['faults:\n- fault: pod-kill\n  target: web', '3: target must select pods'],
  ['faults:\n- fault: pod-kill\n  target: a=b c', '3: target is not a label selector'],
  ['faults:\n- {fault: pod-kill, target: a=b, duration: 1s}', '2: duration has no effect for pod-kill'],
  ['faults:\n- {fault: kill, weight: 2}', '2: weight has no effect without "order: random"'],
  ['order: random\nfaults:\n- {fault: kill, at: 2s}', '3: at has no effect with "order: random"'],
  ['faults:\n- {fault: kill, at: 2s}\n- {fault: kill, at: 1s}', '3: the fault is earlier than the one before'],
  ['faults: []\nexpect: [{run: x}]', '2: expect has no effect without faults'],
  ['faults: []\nleaderChance: 0.5', '2: leaderChance must be from 0% to 100%'],
  ['faults: []\nsetup:\n- apply: absent.yaml', '3: apply names /absent.yaml, which does not exist'],
  ['faults: []\nexpect:\n- ready: a=b', '3: ready has a label selector, so it needs a pod count'],
  ['faults: []\nexpect:\n- run: x\n  ready: a=b', '3: the expectation needs exactly one of'],
];

void t.test('parseScenario reports the file and line of a mistake', async (t) => {
  for (const [wrong, message] of mistakes)
    t.throws(() => parseScenario(wrong, 'my.yaml', '/'), { message: `my.yaml:${message}`, exitCode: 2 }, message);
});

void t.test('the manual names each fault', async (t) => {
  const manual = guide + readFileSync('docs/reference/chaos.md', 'utf8');
  t.strictSame(
    faultNames.filter((name) => !manual.includes(`\`${name}\``)),
    [],
  );
});
