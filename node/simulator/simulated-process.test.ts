import t from 'tap';
import { cpuMs } from '../../base/testing/effort.ts';
import { parseDurationMs, simulationOf } from '../../api/pods/simulation.ts';
import { argvOf, simulatedProcess } from './simulated-process.ts';
import { withoutDelays } from './without-delays.ts';

const cases: [name: string, argv: string[], exit: { code: number; afterMs: number } | undefined, lines?: string[]][] = [
  ['no command, so the image’s default', [], undefined],
  ['a server', ['nginx', '-g', 'daemon off;'], undefined],
  ['the command `true`', ['/bin/true'], { code: 0, afterMs: 0 }],
  ['the command `false`', ['false'], { code: 1, afterMs: 0 }],
  ['sleep', ['sleep', '2'], { code: 0, afterMs: 2000 }],
  ['sleep for a fraction', ['sleep', '.5'], { code: 0, afterMs: 500 }],
  ['sleep for ever', ['sleep', 'infinity'], undefined],
  ['sleep for an unknown time', ['sh', '-c', 'sleep ${DURATION:-3600}'], undefined],
  ['a script', ['sh', '-c', 'echo "a  b"; sleep 1.5; exit 3'], { code: 3, afterMs: 1500 }, ['a  b']],
  ['exit without a number', ['sh', '-c', 'false; exit'], { code: 1, afterMs: 0 }],
  ['commands joined by &&', ['sh', '-ec', 'false && sleep 10'], { code: 1, afterMs: 0 }],
  ['commands joined by ||', ['sh', '-c', 'false || echo no'], { code: 0, afterMs: 0 }, ['no']],
  ['redirection', ['sh', '-c', 'echo hi > /tmp/x && exit 4'], { code: 4, afterMs: 0 }],
  [
    'a shell keyword inside a quoted string',
    ['sh', '-c', 'echo "waiting for db"; exit 1'],
    { code: 1, afterMs: 0 },
    ['waiting for db'],
  ],
  [
    'redirected output, which is logged only if it goes to stdout or stderr',
    ['sh', '-c', 'echo a >&2; echo b 2>>/x; echo c >/dev/stderr; echo d >>/x 2>&1'],
    { code: 0, afterMs: 0 },
    ['a', 'b', 'c'],
  ],
  ['a line that ends in ||', ['sh', '-c', 'true ||\n  exit 1'], { code: 0, afterMs: 0 }],
  ['a line that ends in &&', ['sh', '-c', 'false &&\n  echo yes'], { code: 1, afterMs: 0 }],
  ['a continued line', ['sh', '-c', 'echo hi && \\\n  exit 1'], { code: 1, afterMs: 0 }, ['hi']],
  ['an assignment', ['sh', '-c', 'N=1; M="a b" exit 1'], { code: 1, afterMs: 0 }],
  ...['failed; giving up', 'R&D', 'a -> b', 'a | b', 'x && y'].map((text): (typeof cases)[number] => [
    `an operator in a string: ${text}`,
    ['sh', '-c', `echo "${text}"; echo '${text}'; exit 1`],
    { code: 1, afterMs: 0 },
    [text, text],
  ]),
  ['an assignment after a failure', ['sh', '-c', 'false || A=1'], { code: 0, afterMs: 0 }],
  [
    'an escaped quote',
    ['sh', '-c', String.raw`echo 'it'\''s'; echo "5\" a"; sleep 5; echo it\'s`],
    { code: 0, afterMs: 5000 },
    ["it's", '5" a', "it's"],
  ],
  ['a program behind env', ['sh', '-c', 'A=1 env B=2 server'], undefined],
  ['a script behind env', ['/usr/bin/env', 'A=1', 'sh', '-c', 'exit 3'], { code: 3, afterMs: 0 }],
  ['a loop in an inner shell', ['sh', '-c', 'echo a; sh -c "while true; do sleep 1; done"'], undefined, ['a']],
  ['a loop', ['sh', '-c', 'while true; do sleep 1; done'], undefined],
  ['exec of a server', ['sh', '-c', 'touch x; exec httpd -f'], undefined],
  ['a pipe, which is not interpreted', ['sh', '-c', 'yes | head'], undefined],
  ['commands after exit, which are ignored', ['sh', '-c', 'exit 300; echo never'], { code: 44, afterMs: 0 }],
];
for (const [name, argv, exit, lines = []] of cases) {
  void t.test(`simulatedProcess guesses the exit and output for: ${name}`, (t) => {
    const process = simulatedProcess(argv);
    t.strictSame(process.exit, exit);
    t.strictSame(
      process.lines.map((line) => line.text),
      lines,
    );
    t.end();
  });
}

const completing: [name: string, argv: string[], exit: { code: number; afterMs: number } | undefined][] = [
  ['no command, so the image’s default', [], { code: 0, afterMs: 1000 }],
  ['an unknown program', ['app', 'migrate-database'], { code: 0, afterMs: 1000 }],
  ['arguments of an unknown entry point', ['create', '--host=web'], { code: 0, afterMs: 1000 }],
  ['an unknown script', ['sh', '/scripts/init.sh'], { code: 0, afterMs: 1000 }],
  ['a loop that waits', ['sh', '-c', 'until nslookup db; do sleep 2; done'], { code: 0, afterMs: 1000 }],
  ['an unknown program within a script', ['sh', '-c', 'sleep 1; migrate && exit 3'], { code: 3, afterMs: 2000 }],
  ['exec of an unknown program', ['sh', '-c', 'exec migrate; exit 3'], { code: 0, afterMs: 1000 }],
  ['sleep for an unknown time', ['sh', '-c', 'sleep "$DELAY" && migrate'], { code: 0, afterMs: 2000 }],
  ['an explicit exit code', ['sh', '-c', 'exit 4'], { code: 4, afterMs: 0 }],
  ['a shell within a shell', ['sh', '-c', 'sh -c "exit 4"; exit 5'], { code: 5, afterMs: 0 }],
  ['sleep for ever', ['sleep', 'infinity'], undefined],
  ['an endless loop', ['sh', '-c', 'while true; do date; sleep 5; done'], undefined],
  ['tail -f', ['tail', '-f', '/dev/null'], undefined],
  ['pause', argvOf({}, 'registry.k8s.io/pause:3.10'), undefined],
];
for (const [name, argv, exit] of completing) {
  void t.test(`simulatedProcess guesses the exit in a container that runs to completion: ${name}`, (t) => {
    t.strictSame(simulatedProcess(argv, {}, true).exit, exit);
    t.end();
  });
}

void t.test('simulatedProcess reads long scripts quickly', (t) => {
  for (const piece of [' ', '>', '> ', '"', '""', `"'`, '| ', '& ', '1', '\r', 'a ', '$', ';', `'\r"`]) {
    const tookMs = cpuMs(() => simulatedProcess(['sh', '-c', `echo a${piece.repeat(100_000)}b`]));
    t.ok(tookMs < 1000, `${JSON.stringify(piece)}: ${Math.round(tookMs)} ms`);
  }
  t.end();
});

void t.test('argvOf recognizes images whose default command is a shell', (t) => {
  const shells = [
    'busybox',
    'docker.io/library/alpine:3',
    'registry.example:5000/x/busybox:1.37.0-2',
    'ubuntu@sha256:ab',
  ];
  for (const image of shells) t.strictSame(argvOf({}, image), ['sh'], image);
  for (const image of ['nginx', 'busybox/server:1', 'my-alpine']) t.strictSame(argvOf({}, image), [], image);
  t.strictSame(simulatedProcess(argvOf({}, 'busybox')).exit, { code: 0, afterMs: 0 });
  t.end();
});

void t.test('the annotation overrides the guess', (t) => {
  t.match(simulatedProcess(['nginx'], { exit: '1', after: '2s' }), { exit: { code: 1, afterMs: 2000 } });
  t.match(simulatedProcess(['nginx'], { exit: '1' }, true), { exit: { code: 1, afterMs: 0 } });
  t.match(simulatedProcess(['nginx'], { after: '5s' }, true), { exit: { code: 0, afterMs: 5000 } });
  t.match(simulatedProcess(['nginx'], { after: 'infinity' }, true), { exit: undefined });
  t.match(simulatedProcess(['nginx'], { term: 'ignore' }), { termCode: undefined });
  t.match(simulatedProcess(['nginx'], { term: '0', 'stop-after': '300ms' }), { termCode: 0, termAfterMs: 300 });
  t.end();
});

void t.test('after= sets the time of the exit, whatever the command is', async (t) => {
  for (const [name, argv, exit] of cases)
    t.strictSame(simulatedProcess(argv, { after: '7s' }).exit, { code: exit?.code ?? 0, afterMs: 7000 }, name);
});

void t.test('withoutDelays changes when a program exits, but not whether or how', async (t) => {
  const { metadata } = withoutDelays({ spec: { restartPolicy: 'Never', containers: [{ name: 'c' }] } });
  const settings = simulationOf(metadata?.annotations ?? {}, 'c');
  for (const [name, argv, exit] of cases)
    t.strictSame(simulatedProcess(argv, settings).exit, exit && { code: exit.code, afterMs: 0 }, name);
});

void t.test("a container's own annotation overrides the pod’s", (t) => {
  const annotations = { 'kuorum.dev/simulate': 'exit=1 after=2s', 'kuorum.dev/simulate.b': 'exit=2' };
  t.strictSame(simulationOf(annotations, 'a'), { exit: '1', after: '2s' });
  t.strictSame(simulationOf(annotations, 'b'), { exit: '2' });
  t.end();
});

void t.test('parseDurationMs reads a bare number as seconds, and refuses invalid text', (t) => {
  t.strictSame(['1m', '5', 'x', ''].map(parseDurationMs), [60_000, 5000, undefined, undefined]);
  t.end();
});

void t.test('a program that is made to exit at once prints all its lines first', async (t) => {
  const linesOf = (script: string) => simulatedProcess(['sh', '-c', script], { instant: 'true' }).lines;
  t.strictSame(linesOf('sleep 5; echo done'), [{ atMs: 0, text: 'done' }]);
  t.strictSame(linesOf('sleep 5; echo up; nginx'), [{ atMs: 5000, text: 'up' }], 'a server keeps its times');
});

void t.test('comments do not change what a script does', (t) => {
  const run = (script: string) => simulatedProcess(['sh', '-c', script]);
  const lines = ['echo "a #1" b#c', 'sleep 5', 'exit 3'];
  for (const comment of ['# note', "# it's done; exit 1", '# a | b']) {
    t.strictSame(run([comment, ...lines].join(` ${comment}\n`)), run(lines.join('\n')), comment);
  }
  t.equal(run(lines.join('\n')).lines[0]?.text, 'a #1 b#c');
  t.end();
});

void t.test('a script that starts an endless loop through env, nohup or su never exits, even in a Job', (t) => {
  for (const wrapper of ['env A=1 sh', 'nohup sh', 'su app'])
    t.equal(simulatedProcess(['sh', '-c', `${wrapper} -c 'while true; do sleep 1; done'`], {}, true).exit, undefined);
  t.end();
});
