/** Real pods and the API server reach each other, as operators, webhooks and extension API servers require. */
import t from 'tap';
import { TestCa } from '../../testing/certificates.ts';
import { eventually } from '../../testing/eventually.ts';
import { hasOwnNetwork, inOwnNetwork } from '../../node/kubelet/testing/own-network.ts';
import { ociMissing } from '../../node/runtime/testing/busybox.ts';
import { RestClient } from '../../client/rest-client.ts';
import { startContainerCluster } from '../testing/container-cluster.ts';

const options = { skip: ociMissing() ?? false, timeout: 300_000 };

/** Denies every admission request, and serves the API pod.example.com. */
const server = `
require('node:https').createServer({ cert: process.env.CERT, key: process.env.KEY }, async (request, response) => {
  let body = '';
  for await (const chunk of request) body += chunk;
  const apiVersion = 'admission.k8s.io/v1';
  const { uid } = body ? JSON.parse(body).request : {};
  const answer = uid
    ? { apiVersion, kind: 'AdmissionReview', response: { uid, allowed: false, status: { message: 'the pod says no' } } }
    : { apiVersion: 'v1', kind: 'APIResourceList', groupVersion: 'pod.example.com/v1', resources: [] };
  response.setHeader('content-type', 'application/json');
  response.end(JSON.stringify(answer));
}).listen(8443);`;

/** Calls the API server's IP address with the pod's service account, then the server above by its Service name. */
const client = `
const { readFileSync } = require('node:fs');
const account = '/var/run/secrets/kubernetes.io/serviceaccount/';
const ask = (host, path, options) =>
  new Promise((resolve, reject) =>
    require('node:https')
      .get({ host, path, ...options }, async (response) => {
        let body = '';
        for await (const chunk of response) body += chunk;
        resolve(body);
      })
      .on('error', reject),
  );
(async () => {
  const authorization = 'Bearer ' + readFileSync(account + 'token', 'utf8');
  const ca = readFileSync(account + 'ca.crt');
  console.log(await ask(process.env.KUBERNETES_SERVICE_HOST, '/api/v1/nodes', { ca, headers: { authorization } }));
  console.log(await ask('hook', '/', { rejectUnauthorized: false }));
})().catch((error) => console.log(String(error)));`;

if (!hasOwnNetwork) void t.test('pods and the API', options, inOwnNetwork);
else {
  void t.test('pods and the API server reach each other', options, async (t) => {
    const cluster = await startContainerCluster(t);
    const rest = RestClient.of(cluster.kubeconfig);
    t.teardown(() => rest.close());
    const make = async (path: string, body: object): Promise<void> => {
      const made = await rest.request('POST', path, { body });
      if (made.status !== 201) throw new Error(made.text);
    };
    const namespace = '/api/v1/namespaces/default';
    const run = (name: string, nodeName: string, script: string, env: object[] = []): Promise<void> => {
      const container = { name: 'c', image: 'kuorum.dev/hello', command: [process.execPath, '-e', script], env };
      const spec = { nodeName, containers: [container], restartPolicy: 'Never', terminationGracePeriodSeconds: 0 };
      return make(`${namespace}/pods`, { metadata: { name, labels: { app: name } }, spec });
    };
    const ca = await TestCa.make();
    const { cert, key } = await ca.issue('CN=hook', { names: ['hook.default.svc'] });
    const caBundle = Buffer.from(ca.cert).toString('base64');
    await make(`${namespace}/services`, {
      metadata: { name: 'hook' },
      spec: { selector: { app: 'hook' }, ports: [{ port: 443, targetPort: 8443 }] },
    });
    await run('hook', 'node-1', server, [
      { name: 'CERT', value: cert },
      { name: 'KEY', value: key },
    ]);

    const service = { namespace: 'default', name: 'hook' };
    const api = { group: 'pod.example.com', version: 'v1', groupPriorityMinimum: 100, versionPriority: 100 };
    await make('/apis/apiregistration.k8s.io/v1/apiservices', {
      metadata: { name: 'v1.pod.example.com' },
      spec: { ...api, service, caBundle },
    });
    await eventually('an extension API server in a pod answers', async () => {
      const answer = await rest.request('GET', '/apis/pod.example.com/v1');
      return answer.status === 200 && answer.json['groupVersion'] === 'pod.example.com/v1';
    });

    const rules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['secrets'] }];
    const webhook = { name: 'a.example.com', admissionReviewVersions: ['v1'], sideEffects: 'None', rules };
    await make('/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations', {
      metadata: { name: 'hook' },
      webhooks: [{ ...webhook, clientConfig: { service, caBundle } }],
    });
    await eventually('a webhook in a pod denies the request', async () => {
      const body = { metadata: { generateName: 'a-' } };
      const { text } = await rest.request('POST', `${namespace}/secrets?dryRun=All`, { body });
      return text.includes('denied the request: the pod says no');
    });

    await run('client', 'node-2', client);
    const answers = async (): Promise<string[]> =>
      (await rest.request('GET', `${namespace}/pods/client/log`)).text.split('\n').filter((line) => line !== '');
    await eventually('a pod on another node has logged both responses', async () => (await answers()).length === 2);
    const [ofApi = '', ofService = ''] = await answers();
    t.match(JSON.parse(ofApi), { message: /"system:serviceaccount:default:default" cannot list resource "nodes"/ });
    t.hasStrict(JSON.parse(ofService), { groupVersion: 'pod.example.com/v1' });
  });
}
