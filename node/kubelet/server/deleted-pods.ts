import { once } from 'node:events';
import type { ServerResponse } from 'node:http';
import { messageOf } from '../../../client/api-errors.ts';
import { answerJson, answerText, type KubeletRequest } from './kubelet-request.ts';
import { logOptionsOf, LogOptionsError } from './log-options.ts';
import { readLog } from './log-reader.ts';

const newline = 0x0a;

async function write(response: ServerResponse, text: Buffer, signal: AbortSignal): Promise<void> {
  if (!response.write(text)) await once(response, 'drain', { signal }).catch(() => {});
}

/**
 * GET /deletedPods: the deleted pods whose logs are still on this node.
 * GET /deletedPods/UID/CONTAINER: the logs of a container's runs. The limits of /containerLogs apply to each run.
 */
export async function deletedPods({ options, response, parts, query }: KubeletRequest): Promise<void> {
  const { deletedLogs, clock } = options;
  const [, uid, container = ''] = parts;
  if (uid === undefined) {
    answerJson(response, { items: (await deletedLogs?.list()) ?? [] });
    return;
  }
  const paths = (await deletedLogs?.pathsOf(uid, container)) ?? [];
  if (paths.length === 0) {
    answerText(response, 404, `there is no log of container ${JSON.stringify(container)} in a deleted pod ${uid}`);
    return;
  }
  const abort = new AbortController();
  response.once('close', () => abort.abort());
  if (response.destroyed) abort.abort(); // the client has already disconnected, so no event will follow
  try {
    const wanted = { ...logOptionsOf(query, clock.nowMs()), follow: false };
    response.writeHead(200, { 'content-type': 'text/plain' });
    let isInsideLine = false;
    for (const path of paths) {
      if (isInsideLine) response.write('\n'); // the previous run's log ended without a line break
      isInsideLine = false;
      const source = { path, clock, signal: abort.signal, isRunning: async () => false };
      for await (const text of readLog(source, wanted)) {
        await write(response, text, abort.signal);
        isInsideLine = text.at(-1) !== newline;
      }
    }
    response.end();
  } catch (error) {
    answerText(response, error instanceof LogOptionsError ? error.code : 500, messageOf(error));
  }
}
