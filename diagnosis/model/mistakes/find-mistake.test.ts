import t from 'tap';
import type { KubeClient } from '../../../client/types.ts';
import { ago, eventOf, nowMs, objectOf, ownedBy, recordOf } from '../../testing/problems-in.ts';
import { diagnose, type Finding } from '../../diagnosis.ts';
import type { AnyObject } from '../object.ts';

interface Case {
  readonly metadata?: object;
  readonly container?: object;
  readonly spec?: object;
  readonly status?: object;
  readonly log?: string;
  readonly objects?: readonly AnyObject[];
}

const ended = (exitCode: number, more = {}) => ({ lastState: { terminated: { exitCode, ...more } } });
const running = { ready: true, restartCount: 0, state: { running: {} }, lastState: {} };

/** Returns the findings for a test pod. Its container is in a crash loop, unless `status` overrides that. */
async function findingsOf({
  metadata,
  container,
  spec,
  status,
  log = '',
  objects = [],
}: Case): Promise<readonly Finding[]> {
  const crashing = { name: 'app', restartCount: 4, state: { waiting: { reason: 'CrashLoopBackOff' } }, ...ended(1) };
  const pod = objectOf('v1/Pod', 'web', {
    metadata,
    spec: { containers: [{ name: 'app', ...container }], ...spec },
    status: { phase: 'Running', startTime: ago(600), containerStatuses: [{ ...crashing, ...status }] },
  });
  const request = async (_: string, path: string) => {
    const found = objects.find(({ kind, metadata }) => path.endsWith(`/${kind?.toLowerCase()}s/${metadata?.name}`));
    return path.includes('/log?') ? log : (found ?? Promise.reject(new Error('forbidden')));
  };
  const reading = { record: recordOf([pod, ...objects]), knows: () => true, unread: [] };
  const { problems, notes } = await diagnose({ request } as unknown as KubeClient, reading, { namespace: '' }, nowMs);
  return [...problems, ...notes];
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
const service = (name: string, namespace = 'shop', clusterIP = '10.96.0.7') => ({
  objects: [
    objectOf('v1/Service', name, {
      metadata: { namespace },
      spec: { clusterIP, ports: [{ port: 5432 }] },
    }),
  ],
});
const dualStack = objectOf('v1/Service', 'db', {
  spec: { clusterIP: 'fd00::7', clusterIPs: ['fd00::7', '10.96.0.7'], ports: [{ port: 5432 }] },
});
const refused = (message: string) => ({ status: ended(128, { reason: 'StartError', message }) });
const probed = (log: string): Case => ({
  container: { readinessProbe: { httpGet: { port: 8080 } } },
  status: { ...running, ready: false },
  objects: [eventOf('Pod/web', 'Unhealthy', 'Readiness probe failed: connection refused')],
  log,
});
const notInPath = (program: string) => `exec: "${program}": executable file not found in $PATH`;
const probedBy = (kind: string, program: string): Case => ({
  container: { [`${kind.toLowerCase()}Probe`]: { exec: { command: [program] } } },
  status: { ...running, ready: kind === 'Liveness' },
  objects: [eventOf('Pod/web', 'Unhealthy', `${kind} probe errored: ${notInPath(program)}`)],
});
const writing = (path: string, volume: object, mount = {}): Case => ({
  container: { volumeMounts: [{ name: 'v', mountPath: '/data/', ...mount }] },
  spec: { volumes: [{ name: 'v', ...volume }] },
  log: `touch: ${path}: Read-only file system`,
});
const onHost = { hostPath: { path: '/srv' } };
const notWritable = {
  objects: [
    eventOf('Pod/web', 'HostPathNotWritable', '/srv is read-only for this node. List it in nodes.writablePaths'),
  ],
};
const noFile = 'exec /s/run.sh: no such file or directory';

const mistakes: readonly (readonly [RegExp, Case])[] = [
  [/run\.sh .*Windows line endings/, { ...script('#!/bin/sh\r\nls\r\n'), log: noFile }],
  [/run\.sh .*Windows line endings/, { ...script('set -e\r\n', 'sh'), log: 'set: illegal option -' }],
  [/run\.sh .*Windows line endings/, { ...script('#!/bin/sh\r\n'), ...refused(noFile) }],
  [/Windows line endings/, { log: "/start.sh: line 2: $'\\r': command not found" }],
  [/lacks the interpreter/, { ...script('#!/bin/bash\n'), log: noFile }],
  [/does not begin with #!/, { ...script('ls\n'), log: 'exec /s/run.sh: exec format error' }],
  [/empty folder.*guess: set subPath to config\.yaml/, config({ mountPath: '/c/config.yml', subPath: 'config.yml' })],
  [
    /add subPath: config\.yaml/,
    { ...config({ mountPath: '/c/config.yaml' }), log: 'Error: EISDIR: illegal operation' },
  ],
  [
    /add the key config\.yaml to .*files, and add subPath: config\.yaml/,
    { ...mounted({}, { mountPath: '/c/config.yaml' }), log: 'Error: EISDIR: illegal operation' },
  ],
  [/hides the files/, { ...config({ mountPath: '/app' }), log: "Error: Cannot find module '/app/server.js'" }],
  [/hides the files/, { ...config({ mountPath: '/app/' }), ...refused('exec: "/app/run": no such file or directory') }],
  [/bin\/sh is not in .*hides the files/, { ...config({ mountPath: '/bin' }), ...refused(notInPath('sh')) }],
  [/hides the files/, { ...config({ mountPath: '/usr' }), ...refused('executable file `node` not found in $PATH') }],
  [/Correct the command or the image/, { ...config({ mountPath: '/etc/app' }), ...refused(notInPath('sh')) }],
  [/replaces the image's CMD/, { ...env({}, ['-c', 'sleep 9']), ...refused(notInPath('-c')) }],
  [/replaces the image's CMD/, { ...env({}, ['sleep 9']), ...refused(notInPath('sleep 9')) }],
  [/Correct the command or the image/, { ...env({}, ['-v']), ...refused(notInPath('server')) }],
  [/first item holds the program/, probedBy('Readiness', 'cat /ready')],
  [/first item holds the program/, probedBy('Liveness', 'cat /ready')],
  [/or add it to the image/, probedBy('Liveness', 'curl')],
  [/Correct the command or the image/, refused('exec: "mount-helper": executable file not found in $PATH')],
  [/Correct the command or the image/, refused('exec: "/cwd/a": stat /cwd/a: no such file or directory')],
  [/Correct the command or the image/, refused('executable file `seccomp-tool` not found in $PATH')],
  [/lacks a command/, { ...config({ mountPath: '/app' }), log: '/app/run.sh: line 3: jq: not found' }],
  [/has config\.yaml/, { ...config({ mountPath: '/c' }), log: 'open /c/config.yml: no such file or directory' }],
  [/mounted as \/c\/config\.yaml/, { ...config({ mountPath: '/c' }), log: "ENOENT: open '/etc/config.yaml'" }],
  [/always mounted read-only/, { ...config({ mountPath: '/c' }), log: 'touch: /c/x: Read-only file system' }],
  [/list \/srv in nodes\.writablePaths/, writing('/data/x', onHost)],
  [/list \/srv in nodes\.writablePaths/, writing('/data', onHost)],
  [/nodes\.writablePaths/, { ...writing('./x', onHost), ...notWritable }],
  [/nodes\.writablePaths/, { ...writing('/data/x', { persistentVolumeClaim: { claimName: 'c' } }), ...notWritable }],
  [/remove readOnly from/, writing('/data/x', onHost, { readOnly: true })],
  [/mount an emptyDir/, writing('/var/data/x', onHost)],
  [/PW \(key password of the Secret db\) ends with a newline/, { ...secret('hunter2\n'), log: 'bad: hunter2' }],
  [/ends with a Windows line ending/, secret('hunter2\r\n')],
  [/base64 twice/, secret(btoa('hunter2'))],
  [/quotes or spaces/, secret('"hunter2"')],
  [/DB_PORT=tcp:..\[fd00::7\]:5432/, { ...service('db', 'shop', 'fd00::7'), log: 'bad: tcp://[fd00::7]:5432' }],
  [/needs the variable DEBUG/, { log: 'DEBUG is not set' }],
  ...['/app', '/app/'].map((workingDir): [RegExp, Case] => {
    const { container, ...rest } = config({ mountPath: '/app/c' });
    const log = 'open ./c/config.yml: no such file or directory';
    return [/\/app\/c\/config\.yml/, { ...rest, container: { ...container, workingDir }, log }];
  }),
  [/DB_PORT=tcp.*enableServiceLinks: false/, { ...service('db'), log: 'invalid port: tcp://10.96.0.7:5432' }],
  [/gets \| as an argument/, command('cat', 'a', '|', 'wc')],
  [/runs only the item after -c/, command('sh', '-c', 'sleep', '100')],
  [/Add -c/, { ...command('sh', 'echo hi'), log: "sh: can't open 'echo hi'" }],
  [/holds the program and its arguments/, { ...command('node a.js'), ...refused('executable file not found') }],
  [/is one item/, { ...command('web', '--port 80'), log: 'flag provided but not defined: -port 80' }],
  [/guess: write \$\(PORT\)/, env({ PORT: 80 }, ['--port=$PORT'])],
  [/PATH refers to itself/, env({ PATH: '/opt:$PATH' })],
  [/guess: write \$\(T\)/, env({ T: 1 }, ['$T'])],
  [/Move the options to args/, { ...command('--port=80'), ...refused('executable file not found') }],
  [/typographic dash/, command('web', '–port')],
  [/listens on port 3000, but the probe connects to port 8080/, probed('Server listening on port 3000')],
  [/listens on 127\.0\.0\.1, which/, probed(' * Running on http://127.0.0.1:8080')],
  [/refused A guess: check that the program listens/, probed('started at 12:30:45\nlistening on :8080')],
  [/the mode 0644.*0755/, { ...script('#!/bin/sh\n'), ...refused('exec: "/s/run.sh": permission denied') }],
  [/no container mounts the volume v/, { ...config({}), container: {}, log: 'open /c/a: no such file or directory' }],
  [/variable BIG has 129 KiB/, { ...env({ BIG: 'ä'.repeat(65_536) }), log: 'exec /web: argument list too long' }],
  [/variable BIG has 137 KiB/, { ...env({ BIG: 'x'.repeat(140_000) }), ...refused('argument list too long') }],
  [/cannot parse/, { log: 'yaml: line 3: did not find expected key' }],
  [/ended/, { ...secret('user=a\nhunter2\n'), log: 'hunter2: connection refused' }],
  [/guess: move HOST above URL/, env({ URL: 'http://$(HOST)', HOST: 'db' })],
  [/defines no variable PROT/, { ...env({ PORT: 80 }, ['$(PROT)']), log: 'bad port $(PROT)' }],
  [/needs the variable DB_URL.*The pod sets DB_URI/, { ...env({ DB_URI: 'x' }), log: "KeyError: 'DB_URL'" }],
  [/needs the variable API_KEY/, { log: 'FATAL: environment variable API_KEY is not set' }],
  [/needs the variable TOKEN/, { log: 'Missing required env var: TOKEN' }],
  [/write db\.data/, { ...service('db', 'data'), log: 'Error: getaddrinfo ENOTFOUND db' }],
  [
    /guess: did you mean postgres/,
    { ...service('postgres'), ...env({ DB_HOST: 'postgers' }), log: 'Name or service not known' },
  ],
  [/its own pod.*db:5432/, { ...service('db'), log: 'connect ECONNREFUSED 127.0.0.1:5432' }],
  [/its own pod.*db:5432/, { ...service('db'), log: 'connect ECONNREFUSED ::1:5432' }],
  [/port 80 of the Service db/, { ...service('db'), log: 'dial tcp 10.96.0.7:80: i/o timeout' }],
  [/port 80 of the Service db/, { ...service('db', 'data'), log: 'dial tcp db.data:80: i/o timeout' }],
  [/port 80 of the Service db/, { ...service('db'), log: 'dial tcp DB.Shop:80: i/o timeout' }],
  [/port 80 of the Service db/, { objects: [dualStack], log: 'dial tcp 10.96.0.7:80: i/o timeout' }],
  ...['//data', '/./data//', 'data'].map((mountPath): [RegExp, Case] => [
    /remove readOnly from the mount at \/data\./,
    writing('/data/x', onHost, { mountPath, readOnly: true }),
  ]),
  [/A server refuses/, { ...service('db'), log: 'dial tcp db.shop.example.com:443: connection refused' }],
  [/its own pod/, { spec: { initContainers: [{ name: 'once', restartPolicy: 'Never' }] }, log: 'ECONNREFUSED ::1:80' }],
  [/in the background/, { ...command('sh', '-c', 'web &'), status: ended(0) }],
  [
    /web may not list pods/,
    { log: 'connection refused\nUser "system:serviceaccount:shop:web" cannot list resource "pods"\nbye' },
  ],
  [/read-only file system/, { log: 'EROFS: read-only file system, open /tmp/x' }],
  [/another kind of processor/, { log: 'exec /web: exec format error' }],
];

void t.test('diagnose names the configuration mistake that makes a container fail', async (t) => {
  for (const [wanted, each] of mistakes) {
    const finding = (await findingsOf(each)).find(({ kind }) => kind === 'Pod');
    t.match(`${finding?.why} ${finding?.advice}`, wanted);
    t.equal(finding?.isCauseKnown, true);
    t.notMatch(JSON.stringify(finding), /hunter2|aHVudGVy/);
  }
});

const db = (spec: object) =>
  objectOf('v1/Service', 'db', {
    spec: { clusterIP: '10.96.0.7', selector: { app: 'db' }, ports: [{ port: 5432 }], ...spec },
  });
const dbPod = objectOf('v1/Pod', 'db-0', {
  metadata: { labels: { app: 'db' } },
  spec: { containers: [{ name: 'app' }] },
  status: { phase: 'Running', containerStatuses: [{ name: 'app', ...running }] },
});
const noEgress = objectOf('networking.k8s.io/v1/NetworkPolicy', 'fence', { spec: { policyTypes: ['Egress'] } });
const rights = [
  objectOf('rbac.authorization.k8s.io/v1/Role', 'read', {
    rules: [{ apiGroups: [''], resources: ['pods'], verbs: ['*'] }],
  }),
  objectOf('rbac.authorization.k8s.io/v1/RoleBinding', 'read', {
    roleRef: { kind: 'Role', name: 'read' },
    subjects: [{ kind: 'ServiceAccount', name: 'web' }],
  }),
];
const forbidden = 'User "system:serviceaccount:shop:web" cannot list resource "pods" in API group ""';
const noHost = 'lookup db: no such host';
const noAnswer = 'dial tcp 10.96.0.7:5432: connection refused';

void t.test('advice for a logged error takes the related objects into account, and is marked as a guess', async (t) => {
  const cases: readonly (readonly [RegExp, Case])[] = [
    [/nameserver does not answer\. The Service db exists/, { log: noHost, objects: [db({})] }],
    [/NetworkPolicies of the pod block/, { log: noHost, objects: [db({}), noEgress] }],
    [/ClusterFirstWithHostNet/, { log: noHost, objects: [db({})], spec: { hostNetwork: true } }],
    [
      /no address while no pod is ready/,
      { log: 'lookup db-0.db.shop.svc: no such host', objects: [db({ clusterIP: 'None' })] },
    ],
    [/correct the name example\.com,/, { log: 'lookup example.com: no such host' }],
    [/correct the name db\.prod\.svc\.corp\.com,/, { log: 'lookup db.prod.svc.corp.com: no such host' }],
    [/It has no ready pod/, { log: noAnswer, objects: [db({})] }],
    [/They are ready now/, { log: noAnswer, objects: [db({}), dbPod] }],
    [
      /does not run yet/,
      { log: 'connect 127.0.0.1:80: connection refused', container: { ports: [{ containerPort: 80 }] } },
    ],
    [/does not run yet/, { log: 'dial tcp [fd00::1]:80: connection refused' }],
    [/grants this now/, { log: `${forbidden} in the namespace "shop"`, objects: rights }],
    [/a RoleBinding in data/, { log: `${forbidden} in the namespace "data"`, objects: rights }],
    [/a ClusterRoleBinding/, { log: `${forbidden} at the cluster scope`, objects: rights }],
    [/at that path\.$/, { log: 'open /x: read-only file system' }],
    [/no other container/, { log: 'bind: address already in use' }],
    [/sets no command or args/, { log: 'unknown flag --fast' }],
    [/the password\.$/, { log: 'WRONGPASS' }],
  ];
  for (const [wanted, each] of cases) {
    const finding = (await findingsOf(each)).find(({ kind }) => kind === 'Pod');
    t.match([finding?.advice, finding?.isGuess], [wanted, true]);
  }
});

void t.test("the advice for a StatefulSet's pod depends on what has changed in the template", async (t) => {
  const adviceOf = async (args: string[], spec = {}, updateRevision = 'new'): Promise<string | undefined> => {
    const set = objectOf('apps/v1/StatefulSet', 'web', {
      spec: { template: { spec: { containers: [{ name: 'app', args }] } }, ...spec },
      status: { updateRevision },
    });
    const metadata = { name: 'web-0', labels: { 'controller-revision-hash': 'old' }, ...ownedBy('StatefulSet', 'web') };
    const [finding] = await findingsOf({
      metadata,
      container: { args: ['--fast'] },
      log: 'unknown flag',
      objects: [set],
    });
    return finding?.advice;
  };
  t.match(await adviceOf([]), /^The failing part .* delete the pod: `kubectl delete pod -n shop web-0`\.$/);
  t.match(await adviceOf([], { updateStrategy: { rollingUpdate: { partition: 1 } } }), /lower the partition to 0 and/);
  t.match(await adviceOf(['--fast']), /^A guess: correct the args.* delete the pod/);
  t.notMatch(await adviceOf(['--fast'], {}, 'old'), /delete/);
});

void t.test('diagnose does not report a correct setting as a mistake', async (t) => {
  const cases: readonly Case[] = [
    script('#!/bin/sh\nexit 1\n'),
    config({ mountPath: '/c/config.yaml', subPath: 'config.yaml' }),
    mounted({ '.env': 'A=1' }, { mountPath: '/c/.env', subPath: '.env' }),
    { ...config({ mountPath: '/c/a', subPath: 'a' }), objects: [] },
    secret('-----BEGIN KEY-----\nabc\n-----END KEY-----\n'),
    secret('password'),
    env({ BIG: 'x'.repeat(131_067) }),
    { container: { envFrom: [{ secretRef: { name: 'unreadable' } }] }, log: 'TOKEN is not set' },
    { log: 'WARN LOG_LEVEL is not set' },
    ...['DEBUG', 'TRACE', 'NOTICE', 'CRITICAL', 'SEVERE'].map((level) => ({ log: `${level} missing cache entry` })),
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

void t.test('diagnose reports a wrong subPath even if the workload is running', async (t) => {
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

void t.test('a crash loop’s `since` is the pod’s start, and its log excerpt includes the error line', async (t) => {
  for (const seconds of [200, 3]) {
    const status = ended(1, { startedAt: ago(seconds + 1), finishedAt: ago(seconds) });
    const [finding] = await findingsOf({ status, log: `up\nTypeError: x\n${'    at f (a.js)\n'.repeat(40)}bye` });
    const lines = finding?.log?.lines ?? [];
    t.strictSame([finding?.since, lines.length, lines[0], lines.at(-1)], [ago(600), 10, 'TypeError: x', 'bye']);
  }
});

void t.test('a probe that runs a command is not said to connect to a port', async (t) => {
  const container = { ports: [{ containerPort: 80 }], readinessProbe: { exec: { command: ['check'] } } };
  const [finding] = await findingsOf({ ...probed('listening on port 3000'), container });
  t.equal(finding?.why, 'Readiness probe failed: connection refused');
});

void t.test('diagnose does not blame a mount for an error about a similar path', async (t) => {
  const claim = writing('', { persistentVolumeClaim: { claimName: 'c' } });
  const cases: readonly (readonly [blame: RegExp, own: string, others: string[], caseOf: (path: string) => Case])[] = [
    [
      /lacks permission for/,
      '/data',
      ['/data2/x', '/var/data/x', '/data.db'],
      (path) => ({ ...claim, log: `mkdir ${path}: permission denied` }),
    ],
    [
      /have the mode/,
      '/c/x',
      ['/cache/x', '/etc/c/x'],
      (path) => ({ ...config({ mountPath: '/c' }), log: `open ${path}: permission denied` }),
    ],
    [
      /have the mode/,
      '/c/x',
      ['on/c/x'],
      (path) => ({ ...config({ mountPath: '/c' }), log: JSON.stringify(`failed:\n${path}: permission denied`) }),
    ],
    [
      /always mounted read-only/,
      '/c/x',
      ['/etc/c/x'],
      (path) => ({ ...config({ mountPath: '/c' }), log: `touch: ${path}: Read-only file system` }),
    ],
    [
      /\/srv is read-only/,
      '/srv',
      ['/sr'],
      (path) => ({ ...writing('/data/x', { hostPath: { path } }), ...notWritable }),
    ],
  ];
  for (const [blame, own, others, caseOf] of cases)
    for (const path of [own, ...others])
      t.equal(
        blame.test(JSON.stringify((await findingsOf(caseOf(path))).map(({ why, advice }) => [why, advice]))),
        path === own,
        path,
      );
});

void t.test("a Secret's value is hidden in a termination message and in the output of a probe", async (t) => {
  const { container, objects = [] } = secret('hunter2');
  const crash = { container, objects, status: ended(1, { message: 'bad dsn u:hunter2@db\n' }) };
  const probe = {
    ...probed(''),
    container: { ...container, readinessProbe: { exec: { command: ['check'] } } },
    objects: [...objects, eventOf('Pod/web', 'Unhealthy', 'Readiness probe failed: bad dsn u:hunter2@db')],
  };
  for (const each of [crash, probe]) {
    const [finding] = await findingsOf(each);
    t.match(finding?.why, /bad dsn u:\(hidden\)@db/);
    t.notMatch(JSON.stringify(finding), /hunter2/);
  }
  t.match((await findingsOf(secret('container')))[0]?.why, /^The container "app" ended/, 'other words stay');
});

void t.test('the advice to add a variable is certain only if the log speaks of the environment', async (t) => {
  const none = 'Its last log lines usually name the reason.';
  const cases = {
    'ReferenceError: MAX_RETRIES is not defined': none,
    "NameError: name 'BASE_DIR' is not defined": none,
    "KeyError: 'NAME'": none,
    'error: HTTPS required': none,
    "KeyError: 'DB_URL'": 'A guess: add DB_URL to env.',
    'TOKEN must be set': 'A guess: add TOKEN to env.',
    "    name = os.environ['NAME']\nKeyError: 'NAME'": 'Add NAME to env.',
    'run.sh: line 3: TOKEN: unbound variable': 'Add TOKEN to env.',
  };
  for (const [log, advice] of Object.entries(cases)) t.equal((await findingsOf({ log }))[0]?.advice, advice, log);
});

void t.test('the notice of a simulated container does not count as the log of its program', async (t) => {
  const log = 'getaddrinfo EAI_AGAIN registry.example.com';
  t.match(await findingsOf({ log }), [{ why: /does not resolve/ }]);
  t.notMatch((await findingsOf({ log: `kuorum-embedded: simulated: ${log}` }))[0]!.why, /does not resolve/);
});
