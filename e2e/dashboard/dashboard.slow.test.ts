import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import type { Page } from 'playwright-core';
import t from 'tap';
import { clusterReplicas } from '../../cli/dashboard/cluster-replicas.ts';
import { openDashboard, openPage, startBrowser } from '../testing/browser.ts';
import { startCluster } from '../../testing/local-cluster.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';

t.setTimeout(900_000); // busy machines are slow

const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');

/** Returns the page's accessibility violations, which affect users with a screen reader, a keyboard or low vision. */
async function barriersOf(page: Page): Promise<string[]> {
  const found = await page.evaluate(`(() => { ${axe}; return axe.run({ resultTypes: ['violations'] }); })()`);
  const { violations } = found as { violations: { id: string; nodes: { html: string }[] }[] };
  return violations.map(({ id, nodes }) => `${id}: ${nodes[0]?.html ?? ''}`);
}

const podOf = (name: string, container: object, more: { annotations?: object; spec?: object } = {}): object => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name, namespace: 'default' },
  spec: {
    selector: { matchLabels: { app: name } },
    template: {
      metadata: { labels: { app: name }, annotations: more.annotations },
      spec: { containers: [{ name: 'main', image: 'shop/web:1', ...container }], ...more.spec },
    },
  },
});

/** Five reasons why a pod does not start, each with the dashboard's message and the detail that a click shows. */
const causes = [
  {
    object: podOf('no-image', { image: 'shop/missing:1' }, { annotations: { 'kuorum.dev/simulate': 'pull=fail' } }),
    says: /no-image cannot start: .*image/,
    shows: 'image: shop/missing:1',
  },
  {
    object: podOf('no-config', { envFrom: [{ configMapRef: { name: 'settings' } }] }),
    says: /no-config cannot start: the ConfigMap settings does not exist/,
    shows: 'name: settings',
  },
  {
    object: podOf('no-room', { resources: { requests: { cpu: '900' } } }),
    says: /no-room cannot start: it requests more \w+ than any node has/,
    shows: 'too little free cpu',
  },
  {
    object: podOf('crash', { command: ['sh', '-c', 'echo the password is missing; sleep 1; exit 3'] }),
    says: /crash keeps crashing with exit code 3/,
    shows: 'the password is missing',
  },
  {
    object: podOf('no-label', {}, { spec: { nodeSelector: { disk: 'ssd' } } }),
    says: /no-label cannot start: no node has the label/,
    shows: 'labels that the pod does not select',
  },
];

const views = ['', 'changes', 'list/pods', 'list/nodes', 'object/deployments.apps/default/crash'];

void t.test('the dashboard shows a live cluster', { skip: skipUnlessInstalled('chromium', 'kubectl') }, async (t) => {
  const cluster = await startCluster({ replicas: 3, nodes: 2 });
  t.teardown(() => cluster.destroy());
  const browser = await startBrowser(t);
  const replicas = clusterReplicas(cluster.dataDir, true);
  const dashboard = await openDashboard(t, cluster.kubeconfig, { replicas });
  const { page, faults } = await openPage(browser, dashboard.newLink());
  await cluster.kubectl(['apply', '-f', '-'], {
    input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items: causes.map(({ object }) => object) }),
  });

  await t.test('the dashboard explains five different reasons why a pod does not start', async (t) => {
    for (const { says, shows } of causes) {
      await page.getByRole('button', { name: says }).click();
      await page.locator('.evidence', { hasText: shows }).waitFor();
      t.pass(shows);
    }
  });

  await t.test('the dashboard shows the logs of a workload’s pods', async (t) => {
    await page.evaluate("location.hash = '#/object/deployments.apps/default/crash?tab=logs'");
    await page.locator('.lines', { hasText: 'the password is missing' }).waitFor();
    t.pass('the log is there');
  });

  await t.test('the dashboard shows the cluster as it was before a change', async (t) => {
    await cluster.kubectl(['delete', 'deployment', 'no-room']);
    await page.evaluate("location.hash = '#/changes'");
    const change = page.locator('.change.deleted', { hasText: 'no-room' });
    await change.getByRole('link', { name: 'The cluster before' }).click();
    await page.getByText('as it was at').waitFor();
    await page.getByRole('button', { name: /no-room cannot start/ }).waitFor();
    await page.getByRole('link', { name: 'Back to now' }).click();
    await page.getByRole('button', { name: /no-room/ }).waitFor({ state: 'detached' });
    t.pass('the deleted Deployment appears in the past view only');
  });

  await t.test('the dashboard replays a rollout', async (t) => {
    await page.evaluate("location.hash = '#/object/deployments.apps/default/no-config?tab=rollout'");
    await page.locator('.event', { hasText: 'It was created' }).waitFor();
    await page.getByRole('slider').press('End');
    await page.locator('.rollout .pods li').waitFor();
    t.strictSame(await barriersOf(page), []);
  });

  await t.test('axe finds no accessibility violation in any view, in light and dark mode', async (t) => {
    for (const colorScheme of ['light', 'dark'] as const) {
      // reduce motion, because axe would otherwise measure colours during a transition
      await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' });
      for (const view of views) {
        await page.evaluate(`location.hash = '#/${view}'`);
        await page.locator('main h1').first().waitFor();
        t.strictSame(await barriersOf(page), [], `${view || 'problems'}, ${colorScheme}`);
      }
    }
  });
  await t.test('the dashboard shows the leader, and its successor after a kill or a partition', async (t) => {
    await page.evaluate("location.hash = '#/replicas'");
    const leader = page.locator('tr.leader');
    await leader.waitFor();
    const name = (await leader.locator('th').textContent()) ?? '';
    await leader.getByRole('button', { name: 'Kill' }).click();
    await page.locator('tr', { hasText: name }).getByText('stopped').waitFor();
    await leader.waitFor();
    t.not(await leader.locator('th').textContent(), name, 'another replica is the leader');
    await page.locator('.elections li').nth(1).waitFor();
    t.strictSame(await barriersOf(page), []);
    await page.getByRole('button', { name: 'Start' }).click();
    const isWhole = page.getByText('The cluster keeps running if any replica fails');
    await isWhole.waitFor();
    const second = (await leader.locator('th').textContent()) ?? '';
    await leader.getByRole('button', { name: 'Cut off' }).click();
    await page.locator('tr.leader th').filter({ hasNotText: second }).waitFor();
    await page.getByRole('link', { name: 'What is wrong' }).click();
    await page.getByRole('button', { name: `${second} is cut off from the others` }).click();
    await page.locator('.evidence').getByRole('link', { name: second }).click();
    await page.getByRole('button', { name: 'Connect again' }).click();
    await isWhole.waitFor();
  });
  t.strictSame(faults, [], 'the browser reports no errors');
});
