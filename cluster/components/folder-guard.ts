import { realpathSync } from 'node:fs';
import { systemClock, type Clock } from '../../base/clock.ts';
import { isMissing } from '../../base/files/is-missing.ts';
import { runtimeFolder } from '../../node/namespaces/node-script.ts';
import type { Part } from '../processes/lifecycle/process-life.ts';
import type { Layout, NodePlace } from '../state/layout/layout.ts';

const folderCheckMs = 2000;

/** Changes to / if the working directory was deleted, because Node.js could not start a thread otherwise. */
function leaveDeletedFolder(): void {
  try {
    realpathSync.native('.');
  } catch {
    process.chdir('/');
  }
}

/**
 * Ends the process if the cluster's folder was deleted, because `kuorum down` could no longer stop it. A node with
 * its own namespaces also ends if the node's folder was deleted, because they still have the old folder mounted.
 */
export function folderGuard(layout: Pick<Layout, 'stateFile'>, realNode?: NodePlace, clock: Clock = systemClock): Part {
  let cancel = (): void => {};
  const failed = new Promise<Error>((resolve) => {
    cancel = clock.every(folderCheckMs, () => {
      leaveDeletedFolder();
      // check the node's files first, because a node that loses them may also lose its view of the cluster's folder
      if (realNode && isMissing(runtimeFolder))
        resolve(new Error(`the node's files in ${realNode.dir} were deleted. Its next start recreates them`));
      else if (isMissing(layout.stateFile)) resolve(new Error(`${layout.stateFile} was deleted or moved`));
    });
  });
  return { name: 'folder', failed, stop: () => Promise.resolve(cancel()) };
}
