import t from 'tap';
import type { KubeClient } from '../../../client/types.ts';
import { ago, eventOf, nowMs, objectOf, recordOf } from '../../testing/problems-in.ts';
import { diagnose } from '../../diagnosis.ts';
import type { Finding } from '../../diagnosis.ts';
import type { AnyObject } from '../object.ts';

interface Case {
  readonly container?: object;
  readonly spec?: object;
  readonly status?: object;
  readonly log?: string;
  readonly objects?: readonly AnyObject[];
}

const ended = (exitCode: number, more = {}) => ({ lastState: { terminated: { exitCode, ...more } } });
const running = { ready: true, restartCount: 0, state: { running: {} }, lastState: {} };

/** Diagnoses a pod that crashes, unless `status` says otherwise. */
async function findingsOf({ container, spec, status, log = '', objects = [] }: Case): Promise<readonly Finding[]> {
  const crashing = { name: 'app', restartCount: 4, state: { waiting: { reason: 'CrashLoopBackOff' } }, ...ended(1) };
  const pod = objectOf('v1/Pod', 'web', {
    spec: { containers: [{ name: 'app', ...container }], ...spec },
    status: { phase: 'Running', startTime: ago(600), containerStatuses: [{ ...crashing, ...status }] },
  });
  const request = async (_: string, path: string) => {
    const found = objects.find(({ kind, metadata }) => path.endsWith(`/${kind?.toLowerCase()}s/${metadata?.name}`));
    return path.includes('/log?') ? log : (found ?? Promise.reject(new Error('forbidden')));
  };
  const reading = { record: recordOf([pod, ...objects]), knows: () => true, unread: [] };
  return (await diagnose({ request } as unknown as KubeClient, reading, { namespace: '' }, nowMs)).problems;
}

const mounted = (data: object, mount: object, command?: string[]): Case => ({
  container: { command, volumeMounts: [{ name: 'v', ...mount }] },
  spec: { volumes: [{ name: 'v', configMap: { name: 'files' } }] },
  objects: [objectOf('v1/ConfigMap', 'files', { data })],
});
const script = (text: string, ...shell: string[]) =>
  mounted({ 'run.sh': text }, { mountPath: '/s' }, [...shell, '/s/run.sh']);
const config = (mount: object) => mounted({ 'config.yaml': 'a: 1\r\n' }, mount);
const secret = (value: string): Case => ({
  container: { env: [{ name: 'PW', valueFrom: { secretKeyRef: { name: 'db', key: 'password' } } }] },
  objects: [objectOf('v1/Secret', 'db', { data: { password: btoa(value) } })],
});
const env = (values: object, args?: string[]): Case => ({
  container: { args, env: Object.entries(values).map(([name, value]) => ({ name, value: String(value) })) },
});
const command = (...words: string[]): Case => ({ container: { command: words } });
const service = (name: string, namespace = 'shop') => ({
  objects: [
    objectOf('v1/Service', name, {
      metadata: { namespace },
      spec: { clusterIP: '10.96.0.7', ports: [{ port: 5432 }] },
    }),
  ],
});
const refused = (message: string) => ({ status: ended(128, { reason: 'StartError', message }) });
const probed = (log: string): Case => ({
  container: { readinessProbe: { httpGet: { port: 8080 } } },
  status: { ...running, ready: false },
  objects: [eventOf('Pod/web', 'Unhealthy', 'Readiness probe failed: connection refused')],
  log,
});
const noFile = 'exec /s/run.sh: no such file or directory';

const mistakes: readonly (readonly [RegExp, Case])[] = [
  [/run\.sh .*Windows line endings/, { ...script('#!/bin/sh\r\nls\r\n'), log: noFile }],
  [/run\.sh .*Windows line endings/, { ...script('set -e\r\n', 'sh'), log: 'set: illegal option -' }],
  [/run\.sh .*Windows line endings/, { ...script('#!/bin/sh\r\n'), ...refused(noFile) }],
  [/Windows line endings/, { log: "/start.sh: line 2: $'\\r': command not found" }],
  [/lacks the interpreter/, { ...script('#!/bin/bash\n'), log: noFile }],
  [/does not begin with #!/, { ...script('ls\n'), log: 'exec /s/run.sh: exec format error' }],
  [/empty folder.*Set subPath to config\.yaml/, config({ mountPath: '/c/config.yml', subPath: 'config.yml' })],
  [
    /add subPath: config\.yaml/,
    { ...config({ mountPath: '/c/config.yaml' }), log: 'Error: EISDIR: illegal operation' },
  ],
  [/hides the files/, { ...config({ mountPath: '/app' }), log: "Error: Cannot find module '/app/server.js'" }],
  [/hides the files/, { ...config({ mountPath: '/app/' }), ...refused('exec: "/app/run": no such file or directory') }],
  [/lacks a command/, { ...config({ mountPath: '/app' }), log: '/app/run.sh: line 3: jq: not found' }],
  [/has config\.yaml/, { ...config({ mountPath: '/c' }), log: 'open /c/config.yml: no such file or directory' }],
  [/mounted as \/c\/config\.yaml/, { ...config({ mountPath: '/c' }), log: "ENOENT: open '/etc/config.yaml'" }],
  [/always mounted read-only/, { ...config({ mountPath: '/c' }), log: 'touch: /c/x: Read-only file system' }],
  [/PW \(key password of the Secret db\) ends with a newline/, { ...secret('hunter2\n'), log: 'bad: hunter2' }],
  [/ends with a Windows line ending/, secret('hunter2\r\n')],
  [/base64 twice/, secret(btoa('hunter2'))],
  [/quotes or spaces/, secret('"hunter2"')],
  [/DB_PORT=tcp.*enableServiceLinks: false/, { ...service('db'), log: 'invalid port: tcp://10.96.0.7:5432' }],
  [/gets \| as an argument/, command('cat', 'a', '|', 'wc')],
  [/runs only the item after -c/, command('sh', '-c', 'sleep', '100')],
  [/Add -c/, { ...command('sh', 'echo hi'), log: "sh: can't open 'echo hi'" }],
  [/holds the program and its arguments/, { ...command('node a.js'), ...refused('executable file not found') }],
  [/is one item/, { ...command('web', '--port 80'), log: 'flag provided but not defined: -port 80' }],
  [/Write \$\(PORT\)/, env({ PORT: 80 }, ['--port=$PORT'])],
  [/PATH refers to itself/, env({ PATH: '/opt:$PATH' })],
  [/Write \$\(T\)/, env({ T: 1 }, ['$T'])],
  [/Move the options to args/, { ...command('--port=80'), ...refused('executable file not found') }],
  [/typographic dash/, command('web', '–port')],
  [/listens on port 3000, but the probe asks port 8080/, probed('Server listening on port 3000')],
  [/listens on 127\.0\.0\.1, which/, probed(' * Running on http://127.0.0.1:8080')],
  [/refused Check that the program listens/, probed('started at 12:30:45\nlistening on :8080')],
  [/the mode 0644.*0755/, { ...script('#!/bin/sh\n'), ...refused('exec: "/s/run.sh": permission denied') }],
  [/no container mounts the volume v/, { ...config({}), container: {}, log: 'open /c/a: no such file or directory' }],
  [/cannot parse/, { log: 'yaml: line 3: did not find expected key' }],
  [/ended/, { ...secret('user=a\nhunter2\n'), log: 'hunter2: connection refused' }],
  [/Move HOST above URL/, env({ URL: 'http://$(HOST)', HOST: 'db' })],
  [/defines no variable PROT/, { ...env({ PORT: 80 }, ['$(PROT)']), log: 'bad port $(PROT)' }],
  [/needs the variable DB_URL.*It sets DB_URI/, { ...env({ DB_URI: 'x' }), log: "KeyError: 'DB_URL'" }],
  [/needs the variable API_KEY/, { log: 'FATAL: environment variable API_KEY is not set' }],
  [/needs the variable TOKEN/, { log: 'Missing required env var: TOKEN' }],
  [/write db\.data/, { ...service('db', 'data'), log: 'Error: getaddrinfo ENOTFOUND db' }],
  [
    /Did you mean postgres/,
    { ...service('postgres'), ...env({ DB_HOST: 'postgers' }), log: 'Name or service not known' },
  ],
  [/its own pod.*db:5432/, { ...service('db'), log: 'connect ECONNREFUSED 127.0.0.1:5432' }],
  [/port 80 of the Service db/, { ...service('db'), log: 'dial tcp 10.96.0.7:80: i/o timeout' }],
  [/in the background/, { ...command('sh', '-c', 'web &'), status: ended(0) }],
  [
    /web may not list pods/,
    { log: 'connection refused\nUser "system:serviceaccount:shop:web" cannot list resource "pods"\nbye' },
  ],
  [/read-only file system/, { log: 'EROFS: read-only file system, open /tmp/x' }],
  [/another kind of processor/, { log: 'exec /web: exec format error' }],
];

void t.test('diagnose names the mistake of a failing container', async (t) => {
  for (const [wanted, each] of mistakes) {
    const finding = (await findingsOf(each)).find(({ kind }) => kind === 'Pod');
    t.match(`${finding?.why} ${finding?.advice}`, wanted);
    t.equal(finding?.isCauseKnown, true);
    t.notMatch(JSON.stringify(finding), /hunter2|aHVudGVy/);
  }
});

void t.test('diagnose blames no setting that is right', async (t) => {
  const cases: readonly Case[] = [
    script('#!/bin/sh\nexit 1\n'),
    config({ mountPath: '/c/config.yaml', subPath: 'config.yaml' }),
    mounted({ '.env': 'A=1' }, { mountPath: '/c/.env', subPath: '.env' }),
    { ...config({ mountPath: '/c/a', subPath: 'a' }), objects: [] },
    secret('-----BEGIN KEY-----\nabc\n-----END KEY-----\n'),
    secret('password'),
    { log: 'WARN LOG_LEVEL is not set' },
    secret('9f86d081884c7d659a2feaa0c55ad015'),
    command('sh', '-c', 'echo $HOME $(date) | wc'),
    env({ HOST: 'db', URL: 'http://$(HOST)' }, ['$(URL)', '$$(X)']),
    { ...service('db'), log: 'connected to tcp://10.96.0.7:5432' },
  ];
  for (const each of cases) {
    const finding = (await findingsOf(each)).find(({ kind }) => kind === 'Pod');
    t.strictSame(
      [finding?.why, finding?.isCauseKnown],
      ['The container "app" ended. It was restarted 4 times.', false],
    );
  }
  t.strictSame(await findingsOf({ ...secret('hunter2\n'), status: running }), []);
});

void t.test('diagnose warns of a wrong subPath of a workload that runs', async (t) => {
  for (const [subPath, wanted] of [
    ['config.yml', ['gets an empty folder at /c']],
    ['config.yaml', []],
  ] as const) {
    const { container, spec, objects = [] } = config({ mountPath: '/c', subPath });
    const template = { spec: { ...spec, containers: [container] } };
    const web = objectOf('apps/v1/Deployment', 'web', {
      spec: { template },
      status: { readyReplicas: 1, updatedReplicas: 1 },
    });
    const findings = await findingsOf({ status: running, objects: [...objects, web] });
    t.strictSame(
      findings.map(({ what }) => what),
      wanted,
    );
  }
});

void t.test('diagnose finds sizes with a wrong unit', async (t) => {
  const cases = [
    [{ limits: { memory: '512m' } }, 'has a memory limit of only 512m'],
    [{ requests: { memory: '512' } }, 'has a memory request of only 512 bytes'],
    [{ limits: { 'ephemeral-storage': '100k' } }, 'has a disk limit of only 100k'],
    [{ limits: { memory: '1288490188800m', cpu: '500m' }, requests: { memory: '0' } }, undefined],
    [{ limits: { memory: '134217728' }, requests: { memory: '1Mi' } }, undefined],
  ] as const;
  for (const [resources, what] of cases)
    t.equal((await findingsOf({ container: { resources }, status: running }))[0]?.what, what);
  const killed = { container: { resources: cases[0][0] }, status: ended(137, { reason: 'OOMKilled' }) };
  t.hasStrict(await findingsOf(killed), [{ severity: 'broken', what: cases[0][1] }]);
  const claim = objectOf('v1/PersistentVolumeClaim', 'data', {
    spec: { resources: { requests: { storage: '10' } } },
    status: { phase: 'Bound' },
  });
  t.equal((await findingsOf({ status: running, objects: [claim] }))[0]?.what, 'has a storage request of only 10 bytes');
});

void t.test('a crash loop keeps its age, and its log the line with the error', async (t) => {
  for (const seconds of [200, 3]) {
    const status = ended(1, { startedAt: ago(seconds + 1), finishedAt: ago(seconds) });
    const [finding] = await findingsOf({ status, log: `up\nTypeError: x\n${'    at f (a.js)\n'.repeat(40)}bye` });
    const lines = finding?.log?.lines ?? [];
    t.strictSame([finding?.since, lines.length, lines[0], lines.at(-1)], [ago(600), 10, 'TypeError: x', 'bye']);
  }
});
