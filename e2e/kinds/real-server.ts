import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Agent, fetch } from 'undici';
import type { ApiServerOptions } from '../../apiserver/server-options.ts';
import { loadKubeconfig } from '../../client/kubeconfig.ts';
import { startTlsEtcd } from '../../testing/etcd-process.ts';
import { startKubeApiserver } from '../../testing/api-server-process.ts';
import { findPeer } from '../../testing/peers.ts';
import { newestMinor } from '../../api/schema/features.ts';
import type { ServerSettings } from './kind-case.ts';
import { warningsOf, type Send } from './play.ts';
import { sleep } from '../../base/clock.ts';

/** Paths of resources that admission reads from caches. The caches lag, so we pause after a write to these paths. */
const forAdmission = /\/(limitranges|resourcequotas|\w+classes)\b|\/namespaces\/[^/]+$/;
const admissionLagMs = 400;

type StoreAccess = Pick<ApiServerOptions, 'etcdServers' | 'etcdTls'>;

/** Runs the real kube-apiserver with a real etcd. No controllers run, because they would change the objects. */
export async function withRealServer<T>(
  use: (send: Send, store: StoreAccess) => Promise<T>,
  { served, features = [], minor = newestMinor }: Omit<ServerSettings, 'minor'> & { readonly minor?: number } = {},
): Promise<T> {
  const program = findPeer('kube-apiserver');
  const etcd = ['etcd-3.7', 'etcd-3.6', 'etcd'].map(findPeer).find((path) => path !== undefined);
  if (program === undefined || etcd === undefined)
    throw new Error('kube-apiserver or etcd is not installed. Run `npm run peers`');
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-kinds-'));
  const store = await startTlsEtcd(folder, etcd);
  try {
    const server = await startKubeApiserver({
      program,
      folder,
      etcdServers: store.urls,
      etcdCertificates: store.certificates,
      // with --allow-privileged, validation accepts privileged containers, so only PodSecurity can refuse them
      flags: [
        `--emulated-version=1.${minor}`,
        '--allow-privileged=true',
        ...features.map((feature) => `--feature-gates=${feature}=true`),
        ...(served === undefined ? [] : [`--runtime-config=${served}=true`]),
      ],
    });
    const { servers, ca, cert, key } = loadKubeconfig(server.kubeconfig);
    const agent = new Agent({ connect: { ca, cert, key } });
    try {
      const send: Send = async (method, path, { body, contentType = 'application/json', headers } = {}) => {
        const answer = await fetch((servers[0] ?? '') + path, {
          method,
          dispatcher: agent,
          headers: { ...(body === undefined ? {} : { 'content-type': contentType }), ...headers },
          ...(body === undefined ? {} : { body: typeof body === 'string' ? body : JSON.stringify(body) }),
        });
        const text = await answer.text();
        const warnings = warningsOf(answer.headers.get('warning'));
        if (method !== 'GET' && forAdmission.test(path)) await sleep(admissionLagMs);
        return { status: answer.status, text, json: objectOf(text), warnings };
      };
      return await use(send, { etcdServers: store.urls, etcdTls: store.clientTls });
    } finally {
      await agent.destroy();
      await server.stop();
    }
  } finally {
    await store.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

export function objectOf(text: string): object {
  try {
    return JSON.parse(text) as object;
  } catch {
    return {};
  }
}
