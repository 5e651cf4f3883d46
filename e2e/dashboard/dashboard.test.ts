import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import t from 'tap';
import { MemoryEtcd } from '../../apiserver/testing/memory-etcd.ts';
import { startTestServer } from '../../testing/api-server.ts';
import { eventually } from '../../testing/eventually.ts';
import { addEvent, createNamespace, createWorkload, running, waitingFor } from '../../dashboard/testing/demo-shop.ts';
import { openDashboard, openPage, reboundName, startBrowser } from '../testing/browser.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';

t.setTimeout(300_000); // busy machines are slow

const markup = '<img src=x onerror="document.title=1">';

void t.test('the dashboard works in a browser', { skip: skipUnlessInstalled('chromium') }, async (t) => {
  const [server, browser] = await Promise.all([startTestServer(), startBrowser(t)]);
  t.teardown(() => server.stop());
  const { admin } = server;
  const client = await server.kubeClient();
  await createNamespace(admin, 'shop');
  await createWorkload(admin, { namespace: 'shop', name: 'cart', image: 'cart:1', pods: [running] });
  const broken = waitingFor('ImagePullBackOff', `${markup}: not found`);
  await createWorkload(admin, { namespace: 'shop', name: 'web', image: 'web:9', pods: [broken] });
  await addEvent(admin, { namespace: 'shop', app: 'web', reason: 'Failed', message: markup });
  const dashboard = await openDashboard(t, await server.kubeconfig());
  const link = dashboard.newLink();
  const { page, faults } = await openPage(browser, link);

  await t.test('the dashboard names a problem, and a click shows the field that causes it', async (t) => {
    await page.getByRole('button', { name: /web cannot start: its image does not exist/ }).click();
    await page.locator('.marked', { hasText: 'image: web:9' }).waitFor();
    await page.locator('.events', { hasText: markup }).waitFor();
    t.equal(await page.locator('img').count(), 0, 'HTML in user data is shown as text');
    t.notOk(page.url().includes('link'), 'the URL contains no secret');
  });

  await t.test('the dashboard finds a Deployment by name, and scales it after a dry run', async () => {
    await page.keyboard.press('Control+k');
    await page.getByRole('combobox', { name: 'Name, kind or namespace' }).fill('cart');
    await page.getByRole('option', { name: /Deployment in shop/ }).waitFor();
    await page.keyboard.press('Enter');
    await page.getByRole('button', { name: 'Scale' }).click();
    await page.getByLabel('Replicas').fill('3');
    await page.locator('.differences', { hasText: 'spec.replicas' }).waitFor();
    await page.getByRole('button', { name: 'Apply' }).click();
    await eventually('the API has the new replica count', async () => {
      const { text } = await admin.request('GET', '/apis/apps/v1/namespaces/shop/deployments/cart');
      return text.includes('"replicas":3');
    });
    await page.getByRole('link', { name: 'What changed' }).click();
    await page.locator('.change', { hasText: 'by dashboard' }).first().waitFor();
    // this change happened before the dashboard started, so it comes from the API server's history
    await page.locator('.change', { hasText: 'web was created' }).first().waitFor();
  });

  await t.test('an edit survives a look at another tab, and the deletion of its object', async (t) => {
    const path = '/api/v1/namespaces/shop/configmaps';
    const create = () => client.request('POST', path, { metadata: { name: 'notes' } });
    await create();
    await page.evaluate("location.hash = '#/object/configmaps/shop/notes?tab=edit'");
    const editor = page.getByRole('textbox', { name: /^YAML of/ });
    await editor.pressSequentially('# mine');
    await page.getByRole('tab', { name: 'Overview' }).click();
    await page.getByRole('button', { name: 'Edit' }).click();
    t.match(await editor.innerText(), /# mine/);
    await client.request('DELETE', `${path}/notes`);
    await page.getByText('notes does not exist').waitFor();
    t.match(await editor.innerText(), /# mine/);
    await page.getByRole('button', { name: 'Cancel' }).click();
    await create();
    await page.getByRole('button', { name: 'Edit' }).click();
    t.notMatch(await editor.innerText(), /# mine/);
  });

  await t.test('the dashboard shows no age and no actions for a kind that has neither', async (t) => {
    await page.evaluate("location.hash = '#/object/componentstatuses/-/scheduler'");
    await page.getByRole('heading', { name: 'scheduler' }).waitFor();
    t.notMatch(await page.locator('header.title').innerText(), /NaN|\bold|Edit|Delete/);
  });

  await t.test('the dashboard says that it may not check the pods, and notices a new permission', async (t) => {
    const limited = await openDashboard(t, await server.kubeconfig('CN=ann'));
    const { page } = await openPage(browser, limited.newLink());
    await page.getByText('pods is forbidden').waitFor();
    t.notMatch(await page.locator('main').innerText(), /Nothing is wrong|are healthy/);
    await page.evaluate("location.hash = '#/list/pods?in=shop'");
    await page.getByText('pods cannot be shown').waitFor();
    await client.request('POST', '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', {
      metadata: { name: 'ann' },
      roleRef: { kind: 'ClusterRole', name: 'cluster-admin' },
      subjects: [{ kind: 'User', name: 'ann' }],
    });
    await page.getByRole('link', { name: /^cart-/ }).waitFor();
    await page.getByRole('link', { name: 'What is wrong' }).click();
    await page.getByRole('button', { name: /web cannot start/ }).waitFor();
    await page.getByText(/cannot be checked|may only see/).waitFor({ state: 'detached' });
  });

  await t.test('a list does not flicker if the user may list its kind, but not watch it', async (t) => {
    const rbac = '/apis/rbac.authorization.k8s.io/v1';
    const metadata = { name: 'bob' };
    const rules = [{ apiGroups: [''], resources: ['pods'], verbs: ['list'] }];
    await client.request('POST', `${rbac}/clusterroles`, { metadata, rules });
    await client.request('POST', `${rbac}/clusterrolebindings`, {
      metadata,
      roleRef: { kind: 'ClusterRole', name: 'bob' },
      subjects: [{ kind: 'User', name: 'bob' }],
    });
    const limited = await openDashboard(t, await server.kubeconfig('CN=bob'));
    const { page } = await openPage(browser, 'about:blank');
    // Navigates just before the page falls back to the user's own namespace, which must not undo the navigation.
    await page.addInitScript(`WebSocket = class extends WebSocket {
      constructor(...args) {
        super(...args);
        this.addEventListener('message', ({ data }) => {
          if (window.hasLeft || !/^namespaces is forbidden/.test(JSON.parse(data).error?.message)) return;
          window.hasLeft = true;
          location.hash = '#/list/pods?in=shop';
        });
      }
    }`);
    await page.goto(limited.newLink());
    const notice = await page.getByText('pods cannot be shown').elementHandle();
    await page.waitForTimeout(3000);
    t.ok(await notice?.isVisible());
    t.match(page.url(), /in=shop$/);
  });

  await t.test('the dashboard refuses other sites, other host names and links that were used before', async (t) => {
    const other = createServer((_request, response) => response.setHeader('content-type', 'text/html').end('<p>other'));
    await new Promise<void>((resolve) => other.listen(0, '127.0.0.1', resolve));
    t.teardown(() => other.close());
    const foreign = await browser.newPage();
    await foreign.goto(`http://127.0.0.1:${(other.address() as AddressInfo).port}/`);
    const address = `127.0.0.1:${dashboard.port}`;
    const found = await foreign.evaluate(`(async () => {
      const read = await fetch('http://${address}/').then((answer) => answer.text(), () => 'refused');
      const socket = await new Promise((resolve) => {
        const socket = new WebSocket('ws://${address}/', ['kuorum.dashboard.v1', 'key.x']);
        socket.onopen = () => resolve('open');
        socket.onerror = () => resolve('refused');
      });
      return [read, socket];
    })()`);
    t.strictSame(found, ['refused', 'refused']);
    const rebound = await foreign.goto(`http://${reboundName}:${dashboard.port}/`);
    t.equal(rebound?.status(), 403, 'DNS rebinding');
    await foreign.goto(link);
    await foreign.getByText('This link was used before').waitFor();
  });

  t.strictSame(faults, [], 'the page logs no errors');
  await dashboard.close();
  await page.getByText('The dashboard has ended').waitFor();
  t.notOk((await page.content()).includes('cart'), 'no cluster data remains in the page');
  t.strictSame(await page.evaluate('[document.cookie, sessionStorage.length, localStorage.length]'), ['', 0, 0]);
});

void t.test('the dashboard calls no stale state live', { skip: skipUnlessInstalled('chromium') }, async (t) => {
  const etcd = new MemoryEtcd();
  let server = await startTestServer({ etcdClient: etcd.client() });
  t.teardown(() => server.stop());
  const securePort = server.server.port;
  const dashboard = await openDashboard(t, await server.kubeconfig());
  const { page, faults } = await openPage(await startBrowser(t), dashboard.newLink());
  await page.getByRole('heading', { name: 'Nothing is wrong' }).waitFor();

  await server.stop();
  const banner = page.getByRole('alert').getByText('The cluster has been unavailable');
  await banner.waitFor();
  t.notMatch(await page.locator('main').innerText(), /Nothing is wrong|are healthy/);
  await page.getByRole('link', { name: 'Namespaces' }).click();
  await page.getByText('namespaces cannot be shown').waitFor();

  server = await startTestServer({ etcdClient: etcd.client(), ca: server.ca, securePort });
  await page.getByRole('link', { name: 'kube-system' }).waitFor();
  await banner.waitFor({ state: 'detached' });

  await server.stop();
  server = await startTestServer({ securePort });
  await page.getByText('The cluster seems to have been replaced').waitFor();
  t.notMatch(await page.content(), 'kube-system', 'the page shows nothing of the old cluster');
  t.strictSame(faults, []);
});
