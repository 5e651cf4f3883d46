/** The certificates here last two minutes: long enough for a busy machine, and short enough to see them expire. */
import { X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import t from 'tap';
import { systemClock } from '../../base/clock.ts';
import { certificateSigningRequests, leases } from '../../client/resources.ts';
import { eventually } from '../../testing/eventually.ts';
import { certificateAt, startJoiningKubelet } from '../testing/joining-kubelet.ts';
import { startOneNode } from '../testing/one-node.ts';

t.setTimeout(600_000); // only catches a hang; busy machines are slow

const lifeSeconds = 120;
const timeoutMs = 300_000;

void t.test('a kubelet renews both of its certificates before they expire', async (t) => {
  const cluster = await startOneNode(t);
  const { node, clientCertificate, servingRequest, approve } = await startJoiningKubelet(t, cluster, lifeSeconds);
  await eventually('the node is there', async () => (await node())?.status?.daemonEndpoints !== undefined);
  const port = (await node())?.status?.daemonEndpoints?.kubeletEndpoint?.Port ?? 0;
  const approveAll = async (): Promise<void> => {
    const request = await servingRequest();
    if (request) await approve(request);
  };
  const ofClient = async (): Promise<X509Certificate> => new X509Certificate(await readFile(clientCertificate));
  await eventually('the kubelet serves a certificate from the cluster CA', async () => {
    await approveAll();
    return String((await certificateAt(port)).issuer.CN) === 'test';
  });
  const first = { client: await ofClient(), server: await certificateAt(port) };
  const endsMs = Math.max(Date.parse(first.client.validTo), Date.parse(first.server.valid_to));
  const isOver = async (): Promise<boolean> => {
    await approveAll();
    return systemClock.nowMs() > endsMs + 2000;
  };
  await eventually('the first certificates have expired', isOver, timeoutMs);
  t.not((await ofClient()).serialNumber, first.client.serialNumber);
  t.ok(Date.parse((await certificateAt(port)).valid_to) > systemClock.nowMs(), 'the serving certificate is valid');
  const renewTime = (): Promise<string> =>
    cluster.admin
      .resource(leases)
      .get('n2', 'kube-node-lease')
      .then(({ spec }) => spec?.renewTime ?? '');
  const before = await renewTime();
  await eventually('the node keeps renewing its Lease', async () => (await renewTime()) !== before);
  const requests = (await cluster.admin.resource(certificateSigningRequests).list()).items.length;
  t.ok(requests < 12, `the kubelet sends one CSR for each certificate: ${requests} requests`);
});
