import { spawn } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

const commands: Readonly<Partial<Record<NodeJS.Platform, readonly string[]>>> = {
  darwin: ['open'],
  win32: ['rundll32', 'url.dll,FileProtocolHandler'],
};
/** The redirect page is deleted after this time, so the browser must start and read it before then. */
const pageMs = 60_000;

/** Writes an HTML file that redirects to `url` and that only this user can read. Returns the file's URL. */
function forwardingPage(url: string): string {
  // a browser installed as a snap package has its own /tmp, and cannot read hidden folders in the home folder
  const parent = existsSync(join(homedir(), 'snap')) ? homedir() : tmpdir();
  const folder = mkdtempSync(join(parent, 'kuorum-dashboard-'));
  const remove = (): void => {
    process.off('exit', remove);
    rmSync(folder, { recursive: true, force: true });
  };
  process.on('exit', remove);
  setTimeout(remove, pageMs).unref();
  const file = join(folder, 'open.html');
  writeFileSync(file, `<!doctype html><meta http-equiv="refresh" content="0;url=${encodeURI(url)}">`, { mode: 0o600 });
  return pathToFileURL(file).href;
}

/**
 * Opens a secret URL in the user's browser. The URL is passed in a redirect file, because all users can read the
 * arguments of a process. Resolves with false if this machine has no browser or no display.
 */
export function openBrowser(url: string, environment: NodeJS.ProcessEnv = process.env): Promise<boolean> {
  const [command = '', ...args] = environment['BROWSER']
    ? [environment['BROWSER']]
    : (commands[process.platform] ?? ['xdg-open']);
  const hasScreen = process.platform in commands || Boolean(environment['DISPLAY'] ?? environment['WAYLAND_DISPLAY']);
  if (!hasScreen && !environment['BROWSER']) return Promise.resolve(false);
  return new Promise<boolean>((resolve, reject) => {
    const browser = spawn(command, [...args, forwardingPage(url)], { detached: true, stdio: 'ignore' });
    browser.once('error', reject);
    browser.once('spawn', () => {
      browser.unref();
      resolve(true);
    });
  }).catch(() => false);
}
