import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { writeYaml } from '../../../api/codec/yaml.ts';
import type { TokenRequest } from '../../../api/types/authentication-v1.ts';
import { UserError } from '../../../base/user-error.ts';
import { discoverResources } from '../../../client/discovery.ts';
import { serviceAccounts } from '../../../client/resources.ts';
import type { KubeClient } from '../../../client/types.ts';
import { adminClient, readPair } from '../../../cluster/cluster.ts';
import { loadState, type Layout } from '../../../cluster/files.ts';
import { startCluster } from '../../../library/start-cluster.ts';
import type { RunningCluster, Snapshot } from '../../../library/types.ts';
import type { PortAnswer, PortRequest } from '../answers.ts';
import type { Scenario, Step } from '../steps.ts';
import { History } from './history.ts';
import { Operator } from './operator.ts';
import { descendantsOf, isAnyRunnable } from '../../cluster/process-tree.ts';
import { servePodPorts } from './pod-ports.ts';
import { Proxy } from './proxy.ts';
import { QuietTimer } from './quiet-timer.ts';
import { Traffic } from './traffic.ts';
import { withLocalWebhooks } from './webhooks.ts';

export interface TestbedOptions {
  readonly scenario: Scenario;
  readonly command: readonly string[];
  /** the built-in controllers to run, as in `--controllers` */
  readonly controllers: string | undefined;
}

const administrator = { name: 'kuorum-shake', namespace: 'kube-system' };
const allRights = [
  { apiVersion: 'v1', kind: 'ServiceAccount', metadata: administrator },
  {
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'ClusterRoleBinding',
    metadata: { name: administrator.name },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'cluster-admin' },
    subjects: [{ kind: 'ServiceAccount', ...administrator }],
  },
];
const setupQuietMs = 200;
const setupMsMax = 10_000;
const tokenSeconds = 30 * 86_400;

/** A cluster with the scenario's setup objects, a proxy to its API, and the operator. Used by one run at a time. */
export class Testbed {
  readonly scenario: Scenario;
  readonly history: History;
  readonly proxy: Proxy;
  readonly operator: Operator;
  /** called if the operator exits on its own */
  onExit: (how: string) => void = () => {};
  answerRequest: (request: PortRequest) => PortAnswer | undefined = () => undefined;
  readonly #cluster: RunningCluster;
  readonly #layout: Layout;
  readonly #client: KubeClient;
  readonly #tls;
  /** the folder with the operator's kubeconfig, cache and temporary files */
  readonly #folder: string;
  readonly #clusterPids = descendantsOf(process.pid);
  /** lines of the form `REVISION MESSAGE`, which `kuorum replay --history` shows */
  #marks: string[] = [];
  #prepared: Snapshot | undefined;

  private constructor(cluster: RunningCluster, { scenario, command }: TestbedOptions) {
    const layout = loadState(cluster.dataDir);
    const folder = join(cluster.dataDir, 'operator');
    this.scenario = scenario;
    this.#cluster = cluster;
    this.#layout = layout;
    this.#folder = folder;
    this.#client = adminClient(layout, [cluster.server], 'kuorum-shake');
    this.#tls = { ca: readFileSync(join(layout.pkiDir, 'ca.crt'), 'utf8'), ...readPair(layout.pkiDir, 'apiserver') };
    this.history = new History(layout);
    this.proxy = new Proxy(cluster.server, this.#tls);
    const env = {
      ...scenario.env,
      ...process.env,
      KUBECONFIG: join(folder, 'kubeconfig'),
      KUBECACHEDIR: join(folder, 'cache'),
      TMPDIR: join(folder, 'tmp'),
      // unset these, so that the operator does not use the in-cluster configuration when shake runs in a pod
      KUBERNETES_SERVICE_HOST: undefined,
      KUBERNETES_SERVICE_PORT: undefined,
      KUORUM_INSTANT_PODS: undefined,
    };
    this.operator = new Operator({ command, env, prepare: () => this.#newFiles(), onExit: (how) => this.onExit(how) });
  }

  static async start(options: TestbedOptions): Promise<Testbed> {
    const { controllers } = options;
    process.env['KUORUM_INSTANT_PODS'] = '1';
    const cluster = await startCluster(controllers ? { flags: { 'kube-controller-manager': { controllers } } } : {});
    const testbed = new Testbed(cluster, options);
    const { setup } = options.scenario;
    await cluster.apply(...allRights, ...setup.map((object) => withLocalWebhooks(object, setup, testbed.#tls.ca)));
    await testbed.history.start();
    const ports = options.scenario.answers.ports.map(({ port }) => port);
    if (ports.length > 0)
      await servePodPorts({
        ports,
        objects: () => testbed.history.objects,
        answer: (one) => testbed.answerRequest(one),
      });
    // wait until the cluster is quiet: on a busy machine, `snapshot`'s own wait may end before the setup's pods run
    const quiet = new QuietTimer(testbed.history, new Traffic(testbed.history), () => testbed.isBusy(true));
    while (quiet.quietMs < setupQuietMs && quiet.totalMs < setupMsMax) await quiet.tick();
    testbed.#prepared = await cluster.snapshot();
    await testbed.#writeKubeconfig(await testbed.proxy.listen());
    return testbed;
  }

  isBusy(withCluster: boolean): boolean {
    return (
      this.proxy.underWay > 0 || (withCluster && isAnyRunnable(this.#clusterPids)) || isAnyRunnable(this.operator.pids)
    );
  }

  /** Restores the cluster to its state right after the setup. The operator must have exited. */
  async reset(): Promise<void> {
    await this.#cluster.restore(this.#prepared!);
    await this.history.catchUp();
    await this.history.compact();
    this.history.changes = [];
    this.#marks = [];
    this.operator.forget();
    this.proxy.release();
  }

  /** Adds `text` as a marker to the operator's output, and to the history that a recording shows. */
  note(text: string): void {
    this.operator.note(text);
    this.#marks.push(`${this.history.revision} ${text}\n`);
  }

  async perform({ action, objects }: Step): Promise<void> {
    const local = objects.map((object) => withLocalWebhooks(object, this.scenario.setup, this.#tls.ca));
    if (action === 'apply') await this.#cluster.apply(...local);
    for (const object of local) {
      if (action === 'patch') await this.#cluster.patch(object, object);
      if (action === 'delete') await this.#cluster.delete(object);
    }
    await this.history.catchUp();
  }

  /** Returns a map from resources, such as `statefulsets.apps`, to their kinds. */
  async kinds(): Promise<Map<string, string>> {
    const { resources } = await discoverResources(this.#client);
    return new Map(resources.map(({ resource, group, kind }) => [[resource, group].filter(Boolean).join('.'), kind]));
  }

  /** Saves a recording. `deleters` maps the revision of each deletion to the name of the client that made it. */
  async record(file: string, deleters: ReadonlyMap<number, string>): Promise<void> {
    const authors = [...deleters].map(([revision, name]) => `${revision} by ${name}\n`);
    writeFileSync(join(this.#layout.logDir, 'operator.log'), this.operator.log);
    writeFileSync(join(this.#layout.logDir, 'marks.log'), [...this.#marks, ...authors].join(''));
    await this.#cluster.record(file);
  }

  async stop(): Promise<void> {
    this.operator.kill();
    await this.#cluster.stop();
  }

  /**
   * Gives the operator an empty temporary folder at each start, as a container has. Puts the webhook certificate into
   * it, at the path where controller-runtime looks.
   */
  #newFiles(): void {
    const certificates = join(this.#folder, 'tmp', 'k8s-webhook-server', 'serving-certs');
    rmSync(join(this.#folder, 'tmp'), { recursive: true, force: true, maxRetries: 3 });
    mkdirSync(certificates, { recursive: true });
    writeFileSync(join(certificates, 'tls.crt'), this.#tls.cert);
    writeFileSync(join(certificates, 'tls.key'), this.#tls.key);
  }

  async #writeKubeconfig(server: string): Promise<void> {
    const { account } = this.scenario;
    const [namespace = administrator.namespace, name = administrator.name] = account?.split('/') ?? [];
    const { status } = await this.#client
      .resource(serviceAccounts)
      .createSubresource<TokenRequest>(name, 'token', { spec: { expirationSeconds: tokenSeconds } }, namespace)
      .catch((error: Error) =>
        Promise.reject(new UserError(`the operator's ServiceAccount ${account}: ${error.message}`)),
      );
    const authority = Buffer.from(this.#tls.ca).toString('base64');
    const context = { cluster: 'shake', user: 'shake', namespace: account === undefined ? 'default' : namespace };
    const config = {
      apiVersion: 'v1',
      kind: 'Config',
      'current-context': 'shake',
      clusters: [{ name: 'shake', cluster: { server, 'certificate-authority-data': authority } }],
      users: [{ name: 'shake', user: { token: status?.token } }],
      contexts: [{ name: 'shake', context }],
    };
    mkdirSync(this.#folder, { mode: 0o700 });
    writeFileSync(join(this.#folder, 'kubeconfig'), writeYaml(config, { lineWidth: 0 }), { mode: 0o600 });
  }
}
