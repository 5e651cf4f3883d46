import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLog } from '../../base/log.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import { loadKubeconfig } from '../../client/kubeconfig.ts';
import { nodes, serviceAccounts } from '../../client/resources.ts';
import { eventually } from '../../testing/eventually.ts';
import type { KubeClient } from '../../client/types.ts';
import { startKubelet } from '../../node/kubelet/kubelet.ts';
import { startTlsEtcd } from '../../testing/etcd-process.ts';
import { startKubeApiserver } from '../../testing/api-server-process.ts';
import { findPeer, skipUnlessInstalled } from '../../testing/peers.ts';
import { startRealComponent } from '../testing/upstream/real-component.ts';
import type { Maker } from '../testing/maker.ts';
import { LoggedProcess } from '../../testing/logged-process.ts';

export interface Parts {
  readonly store: Maker;
  readonly apiserver: Maker;
  /** controllers and scheduler */
  readonly controllers: Maker;
}

export const allOf = (maker: Maker): Parts => ({ store: maker, apiserver: maker, controllers: maker });

export interface MixedCluster {
  readonly admin: KubeClient;
  readonly kubeconfig: string;
  readonly folder: string;
  stop(): Promise<void>;
}

const timeoutMs = 240_000;
const realEtcd = (): string | undefined =>
  ['etcd-3.7', 'etcd-3.6', 'etcd'].map(findPeer).find((path) => path !== undefined);

/** The reason to skip a test that needs all upstream components; false if they are installed. */
export const realPartsMissing: false | string =
  skipUnlessInstalled('kube-apiserver', 'kube-controller-manager', 'kube-scheduler') ||
  (realEtcd() === undefined && 'etcd not installed');

type Stop = () => Promise<void>;

function startOurs(name: string, flags: readonly string[]): Stop {
  const component = new LoggedProcess('kuorum', [name, ...flags]);
  return async () => void (await component.exit('SIGTERM'));
}

function startTheirs(name: string, flags: readonly string[], folder: string): Stop {
  const component = startRealComponent(`kube-${name}`, [...flags, '--secure-port=0'], folder);
  return () => component.stop();
}

/** Starts a cluster from any mix of our and upstream components. The nodes are always ours, with simulated pods. */
export async function startMixedCluster(parts: Parts, nodeCount: number): Promise<MixedCluster> {
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-mixed-'));
  const stops: (() => unknown)[] = [() => rmSync(folder, { recursive: true, force: true })];
  const stop = async (): Promise<void> => {
    for (const each of stops.splice(0).reverse()) await each();
  };
  const programOf = (maker: Maker, real: string | undefined): string => {
    if (maker === 'kuorum') return 'kuorum';
    if (real === undefined) throw new Error('a part of Kubernetes is missing: `npm run peers`');
    return real;
  };
  try {
    const store = await startTlsEtcd(folder, programOf(parts.store, realEtcd()));
    stops.push(() => store.stop());
    const server = await startKubeApiserver({
      program: programOf(parts.apiserver, findPeer('kube-apiserver')),
      folder,
      etcdServers: store.urls,
      etcdCertificates: store.certificates,
    });
    stops.push(() => server.stop());
    const { kubeconfig, caFile } = server;
    const own = { 'controller-manager': [`--root-ca-file=${caFile}`], scheduler: [] };
    for (const [name, flags] of Object.entries(own)) {
      const all = [`--kubeconfig=${kubeconfig}`, '--leader-elect=false', ...flags];
      stops.push(parts.controllers === 'kuorum' ? startOurs(name, all) : startTheirs(name, all, folder));
    }
    const admin = createKubeClient(loadKubeconfig(kubeconfig));
    stops.push(() => admin.close());
    for (let i = 0; i < nodeCount; i++) {
      const kubelet = await startKubelet({
        client: admin,
        nodeName: `n${i}`,
        nodeIp: '127.0.0.1',
        runtimeEndpoint: 'embedded',
        podCidr: `10.77.${i}.0/24`,
        dataDir: join(folder, `n${i}`),
        capacity: { cpu: '4', memory: '8Gi' },
        log: silentLog,
      });
      stops.push(() => kubelet.stop());
    }
    const isUsable = async (): Promise<boolean> => {
      const accounts = await admin.resource(serviceAccounts).list({ namespace: 'default' });
      const { items } = await admin.resource(nodes).list();
      return (
        accounts.items.length > 0 && items.length === nodeCount && items.every(({ spec }) => !spec?.taints?.length)
      );
    };
    await eventually('the controllers work, and the nodes are ready', isUsable, timeoutMs);
    return { admin, kubeconfig, folder, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}
