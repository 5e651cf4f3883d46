import type { Browser, Page } from 'playwright-core';

/**
 * Defines `shown(isThere)`, which resolves when the page has drawn something. `isThere` runs after each change of the
 * page.
 */
export const probeScript = `
globalThis.shown = (isThere) => new Promise((resolve) => {
  const look = () => {
    if (!isThere()) return;
    observer.disconnect();
    requestAnimationFrame(() => setTimeout(() => resolve(performance.now())));
  };
  const observer = new MutationObserver(look);
  observer.observe(document, { subtree: true, childList: true, characterData: true, attributes: true });
  look();
});`;

/** Runs an action in the page. Returns the milliseconds until `isThere`, a JavaScript expression, is true and drawn. */
export const timeInPage = (page: Page, action: string, isThere: string): Promise<number> =>
  page.evaluate(`(async () => {
    const beganMs = performance.now();
    ${action};
    return (await shown(() => ${isThere})) - beganMs;
  })()`);

interface TraceEvent {
  readonly name: string;
  readonly pid: number;
  readonly tid: number;
  readonly args?: { readonly name?: string };
  /** the CPU time in microseconds */
  readonly tdur?: number;
}

/**
 * Returns the CPU time in milliseconds of the longest task in which the page could not react.
 * A clock would also count other programs.
 */
export async function longestTaskMs(browser: Browser, page: Page, work: () => Promise<unknown>): Promise<number> {
  await browser.startTracing(page, { categories: ['toplevel'] });
  await work();
  const { traceEvents } = JSON.parse(String(await browser.stopTracing())) as { traceEvents: readonly TraceEvent[] };
  const threadOf = ({ pid, tid }: TraceEvent): string => `${pid} ${tid}`;
  const isMain = ({ name, args }: TraceEvent): boolean => name === 'thread_name' && args?.name === 'CrRendererMain';
  const mains = new Set(traceEvents.filter(isMain).map(threadOf));
  const tasks = traceEvents.filter((event) => event.name.endsWith('::RunTask') && mains.has(threadOf(event)));
  return Math.max(0, ...tasks.map(({ tdur = 0 }) => tdur / 1000));
}
