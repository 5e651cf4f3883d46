import { execFileSync } from 'node:child_process';

const controlC = '\u0003';
const controlZ = '\u001a';

/** True if this process is in the foreground. A background job is suspended if it reads from the terminal. */
function ownsTerminal(): boolean {
  try {
    const text = execFileSync('ps', ['-o', 'pgid=,tpgid=', '-p', String(process.pid)], { encoding: 'utf8' });
    const [group, foreground] = text.trim().split(/\s+/);
    return group !== undefined && group === foreground;
  } catch {
    return false;
  }
}

/**
 * Calls `press` with each key or pasted text, if the terminal is interactive. Ctrl-C and Ctrl-Z keep their meaning.
 * Returns false without a terminal.
 */
export function listenToKeys(press: (key: string) => void): boolean {
  const { stdin } = process;
  if (!stdin.isTTY || !process.stdout.isTTY || !ownsTerminal()) return false;
  const listen = (): void => {
    if (!ownsTerminal()) return;
    stdin.setRawMode(true);
    stdin.resume();
  };
  stdin.on('data', (keys: Buffer) => {
    const key = String(keys);
    if (key.includes(controlC)) process.kill(process.pid, 'SIGINT');
    else if (key.includes(controlZ)) {
      stdin.setRawMode(false);
      stdin.pause();
      process.kill(0, 'SIGTSTP'); // the whole job, which may include npx
    } else press(key);
  });
  // listen again after `fg`. After `bg`, `listen` does nothing, because the shell has the terminal
  process.on('SIGCONT', listen);
  listen();
  return true;
}
