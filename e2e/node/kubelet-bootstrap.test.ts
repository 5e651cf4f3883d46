import { existsSync } from 'node:fs';
import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { certificateAt, startJoiningKubelet } from '../testing/joining-kubelet.ts';
import { startOneNode } from '../testing/one-node.ts';

t.setTimeout(300_000); // only catches a hang; busy machines are slow

const issuerAt = async (port: number): Promise<string> => String((await certificateAt(port)).issuer.CN);

void t.test('a kubelet joins with bootstrap credentials, and gets a client and a serving certificate', async (t) => {
  const { node, kubeconfig, clientCertificate, servingRequest, approve } = await startJoiningKubelet(
    t,
    await startOneNode(t),
  );
  await eventually('the node is registered', async () => (await node())?.status?.daemonEndpoints !== undefined);
  const { status } = (await node()) ?? {};
  t.hasStrict(status, { capacity: { pods: '7' } }, 'the configuration applies');
  t.not(status?.allocatable?.['cpu'], status?.capacity?.['cpu']);
  t.ok(existsSync(kubeconfig) && existsSync(clientCertificate));

  const port = status?.daemonEndpoints?.kubeletEndpoint?.Port ?? 0;
  await eventually('it asks for a serving certificate', async () => (await servingRequest()) !== undefined);
  t.not(await issuerAt(port), 'test', 'until the approval, it serves a self-signed certificate');
  const request = await servingRequest();
  if (request) await approve(request);
  await eventually('it serves a certificate from the cluster CA', async () => (await issuerAt(port)) === 'test');
});
