import { procPaths } from '../../base/system/proc-files.ts';
import { textOrEmpty } from '../../base/system/text-or-empty.ts';

const sigchldBit = 1 << 16;

/**
 * True if a script(1) in the namespaces of this init process may need another SIGCONT. It serves a container's
 * terminal, and after a pause it stops itself again, when it learns that its child was stopped.
 */
export const hasWakingTerminals = (init: number): boolean =>
  procPaths(init, 'root/proc')
    .filter((path) => /\/\d+$/.test(path))
    .map((path) => textOrEmpty(`${path}/status`))
    .filter((status) => status.startsWith('Name:\tscript\n'))
    .some((status) => {
      const pending = Number.parseInt(/^ShdPnd:\t\w{8}(\w+)/m.exec(status)?.[1] ?? '0', 16);
      return /^State:\t[RT]/m.test(status) || (pending & sigchldBit) !== 0;
    });
