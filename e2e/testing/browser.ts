import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { chromium, type Browser, type Page } from 'playwright-core';
import type { Test } from 'tap';
import { loadUsersCluster } from '../../client/users-kubeconfig.ts';
import { startDashboard, type Dashboard, type DashboardSettings } from '../../dashboard/proxy/dashboard.ts';
import { buildOnce } from '../../testing/local-cluster.ts';
import { findPeer } from '../../testing/peers.ts';

/** A name that resolves to this machine, as in a DNS rebinding attack. */
export const reboundName = 'rebound.example';
const pageFolder = join(fileURLToPath(new URL('../..', import.meta.url)), 'dist', 'dashboard');

/** Starts the system's Chromium in headless mode. */
export async function startBrowser(t: Test): Promise<Browser> {
  const browser = await chromium.launch({
    executablePath: findPeer('chromium'),
    args: ['--no-sandbox', `--host-resolver-rules=MAP ${reboundName} 127.0.0.1`],
  });
  t.teardown(() => browser.close());
  return browser;
}

/** Starts a dashboard server in this process. Builds its web page first if that is missing. */
export async function openDashboard(
  t: Test,
  kubeconfig: string,
  more: Partial<DashboardSettings> = {},
): Promise<Dashboard> {
  if (!existsSync(pageFolder)) buildOnce();
  const { config, namespace } = loadUsersCluster([kubeconfig]);
  const settings = { config, namespace, cluster: 'test', port: 0, isReadOnly: false, pageFolder, ...more };
  const dashboard = await startDashboard(settings);
  t.teardown(() => dashboard.close());
  return dashboard;
}

/** Opens a page and collects its errors, such as content security policy violations. */
export async function openPage(browser: Browser, address: string): Promise<{ page: Page; faults: string[] }> {
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
  const faults: string[] = [];
  page.on('pageerror', (error) => faults.push(error.message));
  page.on('console', (message) => {
    if (message.type() === 'error') faults.push(message.text());
  });
  page.setDefaultTimeout(60_000);
  await page.goto(address);
  return { page, faults };
}
