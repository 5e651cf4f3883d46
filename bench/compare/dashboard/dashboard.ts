/**
 * Measures `kuorum dashboard` in a browser, with many pods: `npm run bench -- dashboard [pods] [runs]`.
 * Each time is the shortest of all runs, because other programs on the machine only make them longer.
 */
import { fork, spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { chromium } from 'playwright-core';
import type { Browser, Page } from 'playwright-core';
import { sleep } from '../../../base/clock.ts';
import { findPeer } from '../../../testing/peers.ts';
import { longestTaskMs, probeScript, timeInPage } from './page-probe.ts';
import { cpuSeconds, residentBytes } from '../../load/process-usage.ts';

const [podCount = 10_000, runs = 5] = process.argv.slice(2).map(Number);
const viewport = { width: 1440, height: 900 };
const idleMs = 10_000;

const print = (what: string, figure: string): void => console.log(`${what.padEnd(44)}${figure}`);

/** Starts the command as users do. Resolves with its link. */
async function startDashboard(kubeconfig: string): Promise<{ dashboard: ChildProcess; link: string }> {
  const args = ['bin/kuorum.cjs', 'dashboard', '--no-open', '--read-only', '--kubeconfig', kubeconfig];
  const environment = { ...process.env, KUORUM_NO_BUILD: 'yes', NO_COLOR: 'yes' };
  const dashboard = spawn(process.execPath, args, { env: environment, stdio: ['ignore', 'pipe', 'inherit'] });
  for await (const line of createInterface({ input: dashboard.stdout })) {
    const link = /^Open (\S+)/.exec(line)?.[1];
    if (link !== undefined) return { dashboard, link };
  }
  throw new Error('the dashboard has not started');
}

const goTo = (route: string): string => `location.hash = '${route}'`;
const hasRows = "document.querySelector('tbody tr[data-uid]')";

/**
 * The steps of a user, in order: a name, the action in the page, and an expression that is true once the page shows the
 * result.
 */
const steps: readonly (readonly [what: string, action: string, isThere: string])[] = [
  ['the first rows of all pods', goTo('/list/pods'), hasRows],
  ['the whole list', '', "!/so far$/.test(document.querySelector('.count')?.textContent)"],
  [
    'jump to the end',
    "document.querySelector('.scroller').scrollTo(0, 1e9)",
    "Number([...document.querySelectorAll('tr[data-uid]')].at(-1)?.ariaRowIndex) > 1000",
  ],
  [
    'sort by state',
    "document.querySelectorAll('thead button')[3].click()",
    "document.querySelector('[aria-sort=ascending]') && document.querySelector('tr[data-uid] .state.bad')",
  ],
  ['filter by a word', goTo('/list/pods?q=app-7'), "/ of /.test(document.querySelector('.count')?.textContent)"],
  ['a Deployment', goTo('/object/deployments.apps/many/app-7'), "document.querySelector('.relatives li')"],
  ['what changed', goTo('/changes'), "document.querySelector('.changes h1')"],
  ['what is wrong', goTo('/'), "document.querySelector('.problems h1')"],
];

const shortest = new Map<string, number>();
const note = (what: string, tookMs: number): void =>
  void shortest.set(what, Math.min(tookMs, shortest.get(what) ?? Infinity));

async function takeSteps(page: Page): Promise<void> {
  for (const [what, action, isThere] of steps) note(what, await timeInPage(page, action, isThere));
}

/**
 * Returns a page in a browser that has seen nothing. `first` there resolves with the milliseconds until its first
 * title.
 */
async function newPage(browser: Browser): Promise<Page> {
  const page = await (await browser.newContext({ viewport })).newPage();
  await page.addInitScript(`${probeScript} globalThis.first = shown(() => document.querySelector('h1'))`);
  return page;
}

/** On a busy machine, even this takes long. */
async function openEmptyPage(browser: Browser): Promise<void> {
  const page = await newPage(browser);
  await page.goto('data:text/html,<h1>empty</h1>');
  note('the same of a page with a title alone', await page.evaluate('first'));
  await page.context().close();
}

async function openPage(browser: Browser, link: string): Promise<{ page: Page; loadedKiB: () => Promise<number> }> {
  const page = await newPage(browser);
  let bytes = 0;
  page.on('requestfinished', (request) => void request.sizes().then((sizes) => (bytes += sizes.responseBodySize)));
  await page.goto(link);
  const loadedKiB = async (): Promise<number> => {
    await page.waitForLoadState('networkidle');
    return bytes / 1024;
  };
  return { page, loadedKiB };
}

async function printCost(pid: number): Promise<void> {
  const before = cpuSeconds(pid);
  await sleep(idleMs);
  const idlePercent = ((cpuSeconds(pid) - before) / idleMs) * 1e5;
  print('CPU time of the command', `${before.toFixed(1)} s, and when idle ${idlePercent.toFixed(1)} % of a core`);
  print('memory of the command', `${(residentBytes(pid) / 1e6).toFixed(0)} MB`);
}

// in a process of its own, as in every cluster
const serving = fork(fileURLToPath(new URL('dashboard-server.ts', import.meta.url)), [String(podCount)]);
const [kubeconfig] = (await once(serving, 'message')) as [string];
const browser = await chromium.launch({ executablePath: findPeer('chromium'), args: ['--no-sandbox'] });
let stallMs = Infinity;
for (let run = 1; run <= runs; run++) {
  await openEmptyPage(browser);
  const { dashboard, link } = await startDashboard(kubeconfig);
  const { page, loadedKiB } = await openPage(browser, link);
  note('first view, from the click on the link', await page.evaluate('first'));
  note(
    'all pods are checked',
    await page.evaluate("shown(() => /(broken|well|warnings?)$/.test(document.querySelector('.count').textContent))"),
  );
  if (run === 1) print('first load', `${(await loadedKiB()).toFixed(1)} KiB`);
  await takeSteps(page);
  stallMs = Math.min(stallMs, await longestTaskMs(browser, page, () => takeSteps(page)));
  if (run === runs) await printCost(dashboard.pid ?? 0);
  await page.context().close();
  dashboard.kill();
  await once(dashboard, 'exit');
}
for (const [what, tookMs] of shortest) print(what, `${Math.round(tookMs)} ms`);
print('longest task of the page, CPU time', `${Math.round(stallMs)} ms`);
await browser.close();
serving.disconnect();
