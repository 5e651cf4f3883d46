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

/** Pulls one image for a node, because nodes cannot use the host's HTTP proxies, registry logins or registries. */
export async function servePull(): Promise<void> {
  const lines = createInterface({ input: process.stdin });
  const [line] = (await once(lines, 'line')) as [string];
  // exit when stdin closes: the node has stopped waiting. The node's next pull resumes the download
  lines.once('close', () => process.exit(1));
  const outcome = await outcomeOf(JSON.parse(line) as PullRequest);
  process.stdout.write(`${JSON.stringify(outcome)}\n`, () => process.exit(0));
}
