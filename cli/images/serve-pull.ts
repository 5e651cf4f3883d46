import { createInterface } from 'node:readline';
import { once } from 'node:events';
import { ImageError } from '../../node/images/image-error.ts';
import { ImageStore } from '../../node/images/image-store.ts';
import type { PullOutcome, PullRequest } from '../../node/images/registry/pull-through.ts';
import { messageOf } from '../../base/user-error.ts';

async function outcomeOf({ folder, reference, auth }: PullRequest): Promise<PullOutcome> {
  try {
    const store = await ImageStore.open(folder);
    return { id: (await store.pull(reference, auth)).id };
  } catch (error) {
    return { code: error instanceof ImageError ? error.code : 'unavailable', message: messageOf(error) };
  }
}

/** Pulls one image on behalf of a node, which has no access to this machine's proxies, logins and registries. */
export async function servePull(): Promise<void> {
  const lines = createInterface({ input: process.stdin });
  const [line] = (await once(lines, 'line')) as [string];
  // stdin closes when the node stops waiting, so exit. The node's next pull resumes the download
  lines.once('close', () => process.exit(1));
  const outcome = await outcomeOf(JSON.parse(line) as PullRequest);
  process.stdout.write(`${JSON.stringify(outcome)}\n`, () => process.exit(0));
}
