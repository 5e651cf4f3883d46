/**
 * Takes the screenshot for the dashboard's guide: `node e2e/recording/dashboard-picture.ts`.
 * It writes docs/pictures/dashboard.png, which shows a sample shop application with problems.
 */
import { chromium } from 'playwright-core';
import { print } from '../../base/print.ts';
import { startTestServer } from '../../testing/api-server.ts';
import { loadUsersCluster } from '../../client/users-kubeconfig.ts';
import { startDashboard } from '../../dashboard/proxy/dashboard.ts';
import { createShop } from '../../dashboard/testing/demo-shop.ts';
import { findPeer } from '../../testing/peers.ts';

const picture = 'docs/pictures/dashboard.png';
const viewport = { width: 1120, height: 640 };

const server = await startTestServer();
await createShop(server.admin);
const { config, namespace } = loadUsersCluster([await server.kubeconfig()]);
const settings = { config, namespace, cluster: 'shop', port: 0, isReadOnly: false, pageFolder: 'dist/dashboard' };
const dashboard = await startDashboard(settings);
const browser = await chromium.launch({ executablePath: findPeer('chromium'), args: ['--no-sandbox'] });
try {
  const page = await browser.newPage({ viewport, colorScheme: 'light' });
  await page.goto(dashboard.newLink());
  await page.getByRole('button', { name: /checkout cannot start/ }).click();
  await page.locator('.marked').waitFor();
  await page.getByRole('link', { name: 'Deployments' }).waitFor();
  // removes the hover colour from the row
  await page.mouse.move(0, 0);
  await page.screenshot({ path: picture });
} finally {
  await browser.close();
  await dashboard.close();
  await server.stop();
}
print(picture);
