import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { openDashboard, openPage, startBrowser } from '../testing/browser.ts';
import { startTlsEtcd } from '../../testing/etcd-process.ts';
import { startKubeApiserver } from '../../testing/api-server-process.ts';
import { findPeer, skipUnlessInstalled } from '../../testing/peers.ts';
import { RestClient } from '../../client/rest-client.ts';
import { temporaryFolder } from '../../testing/temporary-folder.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

const definition = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'boats.example.test' },
  spec: {
    group: 'example.test',
    scope: 'Namespaced',
    names: { plural: 'boats', singular: 'boat', kind: 'Boat' },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
        additionalPrinterColumns: [{ name: 'Harbour', type: 'string', jsonPath: '.spec.harbour' }],
      },
    ],
  },
};

void t.test(
  'the dashboard works with the real kube-apiserver',
  { skip: skipUnlessInstalled('chromium', 'kube-apiserver') },
  async (t) => {
    const folder = temporaryFolder(t);
    const store = await startTlsEtcd(folder, 'kuorum');
    t.teardown(() => store.stop());
    const server = await startKubeApiserver({
      program: findPeer('kube-apiserver') ?? '',
      folder,
      etcdServers: store.urls,
      etcdCertificates: store.certificates,
    });
    t.teardown(() => server.stop());
    const rest = RestClient.of(server.kubeconfig);
    t.teardown(() => rest.close());
    const create = async (path: string, body: object): Promise<void> => {
      await eventually(
        `a POST to ${path} succeeds`,
        async () => (await rest.request('POST', path, { body })).status === 201,
      );
    };
    await create('/apis/apiextensions.k8s.io/v1/customresourcedefinitions', definition);
    await create('/apis/example.test/v1/namespaces/default/boats', {
      apiVersion: 'example.test/v1',
      kind: 'Boat',
      metadata: { name: 'anna' },
      spec: { harbour: 'Kiel' },
    });

    const dashboard = await openDashboard(t, server.kubeconfig);
    const { page, faults } = await openPage(await startBrowser(t), dashboard.newLink());
    await page.getByRole('heading', { name: 'Nothing is wrong' }).waitFor();
    await page.getByRole('link', { name: 'Boats' }).click();
    await page.locator('thead', { hasText: 'Harbour' }).waitFor();
    await page.locator('tbody tr', { hasText: 'Kiel' }).getByRole('link', { name: 'anna' }).click();
    await page.getByRole('button', { name: 'Edit' }).click();
    await page.getByText('harbour: Kiel').waitFor();
    // move the cursor to the end, where `spec` is
    await page.keyboard.press('Control+End');
    await page.keyboard.type('  sails: 2\n');
    await page.getByRole('button', { name: 'Review the change' }).click();
    await page.locator('.differences', { hasText: 'spec.sails' }).waitFor();
    await page.getByRole('button', { name: 'Apply' }).click();
    await eventually('the object has changed', async () => {
      const { text } = await rest.request('GET', '/apis/example.test/v1/namespaces/default/boats/anna');
      return text.includes('"sails":2');
    });
    await page.getByRole('tab', { name: 'Changes' }).click();
    await page.locator('.change', { hasText: 'sails' }).waitFor();
    t.strictSame(faults, [], 'the browser reports no errors');
  },
);
