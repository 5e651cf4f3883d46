import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { connect, type PeerCertificate } from 'node:tls';
import type { Test } from 'tap';
import type { CertificateSigningRequest } from '../../api/types/certificates-v1.ts';
import type { Node } from '../../api/types/core-v1.ts';
import { silentLog } from '../../base/log.ts';
import { certificateSigningRequests, clusterRoleBindings, nodes } from '../../client/resources.ts';
import { startControllerManager } from '../../controllers/manager/controller-manager.ts';
import { kuorumProgram } from '../../testing/local-cluster.ts';
import type { OneNode } from './one-node.ts';

/** Allows new nodes to request certificates, and existing nodes to renew theirs. */
async function letNodesJoin({ admin }: OneNode): Promise<void> {
  const rights = {
    'node-bootstrapper': 'system:bootstrappers',
    'certificates.k8s.io:certificatesigningrequests:nodeclient': 'system:bootstrappers',
    'certificates.k8s.io:certificatesigningrequests:selfnodeclient': 'system:nodes',
  };
  for (const [role, name] of Object.entries(rights)) {
    await admin.resource(clusterRoleBindings).create({
      metadata: { name: role.replaceAll(':', '-') },
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: `system:${role}` },
      subjects: [{ apiGroup: 'rbac.authorization.k8s.io', kind: 'Group', name }],
    });
  }
}

/** Returns the certificate that the server on this port presents. */
export function certificateAt(port: number): Promise<PeerCertificate> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host: '127.0.0.1', port, rejectUnauthorized: false }, () => {
      resolve(socket.getPeerCertificate());
      socket.destroy();
    });
    socket.on('error', reject);
  });
}

/** Starts the controllers that sign certificates, then `kuorum kubelet` for node n2 with only bootstrap credentials. */
export async function startJoiningKubelet(t: Test, cluster: OneNode, clusterSigningSeconds?: number) {
  const { admin, ca, folder, kubeconfigOf } = cluster;
  const settings = {
    rootCa: ca.cert,
    clusterSigning: await ca.own(),
    ...(clusterSigningSeconds !== undefined && { clusterSigningSeconds }),
  };
  const manager = startControllerManager({
    client: admin,
    identity: 'm',
    leaderElect: false,
    settings,
    log: silentLog,
  });
  t.teardown(() => manager.stop());
  await letNodesJoin(cluster);
  const kubeconfig = join(folder, 'n2.kubeconfig');
  const config = join(folder, 'kubelet.yaml');
  await writeFile(
    config,
    'apiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\n' +
      'serverTLSBootstrap: true\nrotateCertificates: true\nmaxPods: 7\nkubeReserved: { cpu: 100m }\n',
  );
  const { command, args } = kuorumProgram([
    'kubelet',
    `--kubeconfig=${kubeconfig}`,
    `--bootstrap-kubeconfig=${await kubeconfigOf('O=system:bootstrappers,CN=system:bootstrap:abcdef')}`,
    `--config=${config}`,
    `--root-dir=${join(folder, 'n2')}`,
    '--hostname-override=n2',
    '--port=0',
  ]);
  const kubelet = spawn(command, args, { stdio: process.env['KUORUM_TEST_LOG'] ? 'inherit' : 'ignore' });
  t.teardown(async () => {
    const ended = once(kubelet, 'exit');
    kubelet.kill('SIGTERM');
    await ended;
  });
  const resource = admin.resource(certificateSigningRequests);
  return {
    kubeconfig,
    clientCertificate: join(folder, 'n2', 'pki', 'kubelet-client-current.pem'),
    node: (): Promise<Node | undefined> =>
      admin
        .resource(nodes)
        .get('n2')
        .catch(() => undefined),
    /** returns the pending CSR for the kubelet's serving certificate */
    servingRequest: async (): Promise<CertificateSigningRequest | undefined> => {
      const { items } = await resource.list();
      return items.find(
        ({ spec, status }) =>
          spec?.signerName === 'kubernetes.io/kubelet-serving' && (status?.conditions ?? []).length === 0,
      );
    },
    approve: async (request: CertificateSigningRequest): Promise<void> => {
      const conditions = [{ type: 'Approved', status: 'True', reason: 'Test', message: 'by hand' }];
      const path = `/apis/certificates.k8s.io/v1/certificatesigningrequests/${request.metadata?.name}/approval`;
      await admin.request('PUT', path, { ...request, status: { conditions } });
    },
  };
}
