/**
 * Runs the real kube-apiserver on three members of `kuorum etcd`, over mutual TLS.
 * The tests use the Kubernetes API to check the etcd features that kube-apiserver needs.
 */
import t from 'tap';
import type {
  HashKVResponse,
  LeaseLeasesResponse,
  RangeResponse,
  StatusResponse,
} from '../../wire/proto/etcd-types.ts';
import { eventually } from '../../testing/eventually.ts';
import { WireClient, type ClientTls } from '../parity/wire-client.ts';
import { startTlsEtcd } from '../../testing/etcd-process.ts';
import { startKubeApiserver } from '../../testing/api-server-process.ts';
import { kubectlBinaries } from '../../testing/local-cluster.ts';
import { findPeer, skipUnlessInstalled } from '../../testing/peers.ts';
import { RestClient } from '../../client/rest-client.ts';
import { ShellSession, untilPrints } from '../testing/shell-session.ts';
import { countingWriter } from '../testing/writers.ts';
import { temporaryFolder } from '../../testing/temporary-folder.ts';
import { LoggedProcess } from '../../testing/logged-process.ts';
import { sleep } from '../../base/clock.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow
const program = findPeer('kube-apiserver');
const [kubectl] = kubectlBinaries();
const lacks = [...(program === undefined ? ['kube-apiserver'] : []), ...(kubectl === undefined ? ['kubectl'] : [])];
const skip = lacks.length > 0 && `${lacks.join(' and ')} not installed`;

/** kube-apiserver compacts to the revision that the store had one interval earlier */
const compactionInterval = '5s';
const waitMsMax = 60_000;
const mergePatch = 'application/merge-patch+json';
const configMaps = '/api/v1/namespaces/default/configmaps';

/** Queries one member of the store directly, bypassing the API server. */
class StoreView {
  readonly #urls: readonly string[];
  readonly #tls: ClientTls;

  constructor(urls: readonly string[], tls: ClientTls) {
    this.#urls = urls;
    this.#tls = tls;
  }

  async ask<T>(method: string, request: object, member = 0): Promise<T> {
    const client = new WireClient(this.#urls[member] ?? '', this.#tls);
    try {
      const answer = await client.call(method, request);
      if ('end' in answer) throw new Error(`${method}: ${answer.end.details}`);
      return answer.message as T;
    } finally {
      client.close();
    }
  }

  /** Resolves with the index of the leader, once there is one. */
  async leader(): Promise<number> {
    let found = -1;
    await eventually('a leader is elected', async () => {
      const asked = this.#urls.map((_, i) => this.ask<StatusResponse>('Maintenance/Status', {}, i));
      found = (await Promise.all(asked)).findIndex(({ header, leader }) => header?.memberId === leader);
      return found >= 0;
    });
    return found;
  }
}

interface List {
  readonly metadata: {
    readonly continue?: string;
    readonly resourceVersion: string;
    readonly remainingItemCount?: number;
  };
  readonly items: readonly { readonly metadata: { readonly name: string } }[];
}

void t.test('the real kube-apiserver works on a store of three members', { skip }, async (t) => {
  const folder = temporaryFolder(t);
  const store = await startTlsEtcd(folder, 'kuorum', 3);
  t.teardown(() => store.stop());
  const view = new StoreView(store.urls, store.clientTls);
  const startedMs = performance.now();
  const apiserver = await startKubeApiserver({
    program: program ?? '',
    folder,
    etcdServers: store.urls,
    etcdCertificates: store.certificates,
    flags: [`--etcd-compaction-interval=${compactionInterval}`, '--event-ttl=30m'],
  });
  t.teardown(() => apiserver.stop());
  t.comment(`ready after ${Math.round(performance.now() - startedMs)} ms`);
  const rest = RestClient.of(apiserver.kubeconfig);
  t.teardown(() => rest.close());
  const session = new ShellSession({ kubeconfig: apiserver.kubeconfig, home: folder, kubectl: kubectl ?? '' });

  await t.test('kubectl creates, gets, applies, patches, watches and deletes', async (t) => {
    await session.play(t, [
      ['kubectl get --raw /readyz/etcd', /^ok/],
      ['kubectl get namespaces', /default +Active[^]*kube-system +Active/],
      ['kubectl create configmap first --from-literal=a=1', /created/],
      [
        'kubectl create configmap first --dry-run=client -o yaml --from-literal=a=2 | kubectl apply --server-side --force-conflicts -f -',
        /serverside-applied/,
      ],
      ['kubectl get configmap first -o jsonpath={.data.a}', /^2$/],
      [`kubectl patch configmap first --type=merge -p '{"data":{"b":"3"}}'`, /patched/],
      ['kubectl get configmaps -w --request-timeout=8s -o name 2>/dev/null || true', /configmap\/first/],
      ['kubectl create deployment web --image=none --replicas=2', /created/],
      ['kubectl scale deployment web --replicas=3', /scaled/],
      ['kubectl get deployment web -o jsonpath={.spec.replicas}', /^3$/],
      ['kubectl label configmap first colour=red && kubectl get configmap -l colour=red -o name', /configmap\/first/],
      ['kubectl delete configmap first', /deleted/],
      ['kubectl delete deployment web', /deleted/],
    ]);
  });

  await t.test('paged lists stay at one revision while objects change', async (t) => {
    for (let i = 0; i < 23; i++) {
      const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: `piece-${i}`, labels: { piece: 'yes' } } };
      t.equal((await rest.request('POST', configMaps, { body })).status, 201);
    }
    const names: string[] = [];
    const versions = new Set<string>();
    for (let token = ''; ;) {
      const answer = await rest.request('GET', `${configMaps}?limit=5&continue=${token}`);
      const { metadata, items } = answer.json as unknown as List;
      names.push(...items.map((item) => item.metadata.name));
      versions.add(metadata.resourceVersion);
      if (names.length === 5) await rest.request('DELETE', `${configMaps}/piece-9`);
      token = metadata.continue ?? '';
      if (token === '') break;
    }
    t.equal(versions.size, 1);
    t.equal(
      names.filter((name) => name.startsWith('piece-')).length,
      23,
      'includes an object deleted after the first page',
    );
  });

  await t.test('a watch delivers existing objects, a bookmark, then new events', async (t) => {
    const query =
      'watch=true&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true&timeoutSeconds=8';
    const watching = rest.request('GET', `${configMaps}?${query}&labelSelector=piece`, { timeoutMs: waitMsMax });
    // keep patching until the watch ends, so that at least one change happens after it has started
    const ended = new AbortController();
    const changing = (async () => {
      for (let i = 0; !ended.signal.aborted; i++) {
        const body = { metadata: { labels: { piece: `n${i}` } } };
        await rest.request('PATCH', `${configMaps}/piece-1`, { body, contentType: mergePatch });
        await sleep(50);
      }
    })();
    const { text } = await watching;
    ended.abort();
    await changing;
    const types = text
      .trim()
      .split('\n')
      .map((one) => (JSON.parse(one) as { type: string }).type);
    t.equal(types.filter((type) => type === 'ADDED').length, 22);
    t.ok(types.includes('BOOKMARK'));
    t.ok(types.includes('MODIFIED'));
    t.notOk(types.includes('ERROR'));
  });

  await t.test(
    'a list from the watch cache sees earlier writes, because the store answers watch progress requests',
    async (t) => {
      for (let i = 0; i < 10; i++) {
        const body = { metadata: { labels: { seen: `v${i}` } } };
        await rest.request('PATCH', `${configMaps}/piece-2`, { body, contentType: mergePatch });
        const found = (await rest.request('GET', `${configMaps}?labelSelector=seen%3Dv${i}`)).json as unknown as List;
        t.strictSame(
          found.items.map((item) => item.metadata.name),
          ['piece-2'],
        );
      }
      const { text } = await rest.request('GET', '/metrics');
      const counted =
        /^apiserver_watch_cache_consistent_read_total\{[^}]*resource="configmaps"[^}]*success="true"\} (\d+)/m.exec(
          text,
        );
      t.ok(Number(counted?.[1]) >= 10, `consistent reads from the cache: ${counted?.[0]}`);
    },
  );

  await t.test('an Event is stored with an etcd lease, so that it expires', async (t) => {
    const metadata = { name: 'something', namespace: 'default' };
    const involvedObject = { kind: 'ConfigMap', namespace: 'default', name: 'piece-1' };
    const body = {
      apiVersion: 'v1',
      kind: 'Event',
      metadata,
      involvedObject,
      reason: 'Test',
      message: 'x',
      type: 'Normal',
    };
    t.equal((await rest.request('POST', '/api/v1/namespaces/default/events', { body })).status, 201);
    const key = Buffer.from('/registry/events/default/something');
    const { kvs } = await view.ask<RangeResponse>('KV/Range', { key });
    t.ok(kvs[0]?.lease, 'its key has a lease');
    await eventually('the queried member lists the lease', async () => {
      const { leases } = await view.ask<LeaseLeasesResponse>('Lease/LeaseLeases', {});
      return leases.some(({ ID }) => ID === kvs[0]?.lease);
    });
  });

  await t.test('kube-apiserver compacts the store, and reads of compacted revisions fail with Expired', async (t) => {
    await eventually(
      'a compaction',
      async () => {
        await rest.request('PATCH', `${configMaps}/piece-3`, {
          body: { data: { at: `${performance.now()}` } },
          contentType: mergePatch,
        });
        return (await view.ask<HashKVResponse>('Maintenance/HashKV', {})).compactRevision > 1;
      },
      waitMsMax,
    );
    const { kvs } = await view.ask<RangeResponse>('KV/Range', { key: Buffer.from('compact_rev_key') });
    t.ok((kvs[0]?.version ?? 0) >= 1);
    // the API server may serve the old state from its cache until it learns of the compaction
    const old = `${configMaps}?resourceVersion=2&resourceVersionMatch=Exact&limit=1`;
    const isGone = async (): Promise<boolean> => {
      const { code, reason } = (await rest.request('GET', old)).json as { code?: number; reason?: string };
      return code === 410 && reason === 'Expired';
    };
    await eventually('a compacted revision is reported as gone', isGone, waitMsMax);
  });

  const others = ['kube-controller-manager', 'kube-scheduler'] as const;
  await t.test(
    'the real controllers and scheduler work on this store',
    { skip: skipUnlessInstalled(...others) },
    async (t) => {
      // use a long grace period, because no kubelet sends heartbeats for the node
      const own = { 'kube-controller-manager': ['--node-monitor-grace-period=1h'], 'kube-scheduler': [] };
      const flags = [`--kubeconfig=${apiserver.kubeconfig}`, '--leader-elect=true', '--secure-port=0'];
      const running = others.map(
        (name) => new LoggedProcess(findPeer(name) ?? '', [...flags, ...own[name]], { cwd: folder }),
      );
      t.teardown(() => Promise.all(running.map(({ stop }) => stop())));
      const node = { apiVersion: 'v1', kind: 'Node', metadata: { name: 'paper' } };
      await rest.request('POST', '/api/v1/nodes', { body: node });
      const capacity = { cpu: '4', memory: '8Gi', pods: '110' };
      const status = { capacity, allocatable: capacity, conditions: [{ type: 'Ready', status: 'True' }] };
      await rest.request('PATCH', '/api/v1/nodes/paper/status', { body: { status }, contentType: mergePatch });
      await untilPrints(
        session,
        'kubectl taint nodes paper node.kubernetes.io/not-ready- || kubectl get node paper',
        /./,
      );
      await session.play(t, [['kubectl create deployment web --image=none --replicas=2', /created/]]);
      const placed = 'kubectl get pods -l app=web -o jsonpath="{.items[*].spec.nodeName}"';
      await untilPrints(session, placed, /^paper paper/);
      await session.play(t, [
        ['kubectl get leases -n kube-system -o name', /kube-controller-manager[^]*kube-scheduler/],
        ['kubectl delete deployment web', /deleted/],
        ['kubectl wait --for=delete rs -l app=web --timeout=150s && echo gone', /gone/],
      ]);
    },
  );

  await t.test('writes continue after kill -9 of the store’s leader, and none is lost', async (t) => {
    const writer = countingWriter(apiserver.kubeconfig, 'counter');
    await eventually('ten writes succeed', () => writer.acknowledged.length >= 10, waitMsMax);
    const place = await view.leader();
    const before = writer.acknowledged.length;
    const killedMs = performance.now();
    store.members[place]?.kill('SIGKILL');
    await eventually(
      'a write succeeds after the kill',
      () => writer.acknowledged.some(({ startedMs }) => startedMs > killedMs),
      waitMsMax,
    );
    const first = writer.acknowledged.find(({ startedMs }) => startedMs > killedMs);
    t.comment(
      `the first write begun after the kill completed after ${Math.round((first?.endedMs ?? 0) - killedMs)} ms`,
    );
    await eventually('writes continue', () => writer.acknowledged.length >= before + 20, waitMsMax);
    await writer.stop();
    t.strictSame(await writer.faults(), []);
    t.ok(apiserver.isAlive());
    await session.play(t, [
      ['until kubectl get --raw /readyz; do sleep 0.5; done', /ok$/],
      ['kubectl get configmaps -l piece -o name | wc -l', /^22$/m],
      ['kubectl create configmap after', /created/],
    ]);
  });
});
