import { messageOf } from '../../../client/api-errors.ts';
import { answerJson, answerText, closeSignalOf, writePart, type KubeletRequest } from './kubelet-request.ts';
import { logOptionsOf, LogOptionsError } from './log-options.ts';
import { readLog } from './log-reader.ts';

const newline = 0x0a;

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
  const signal = closeSignalOf(response);
  try {
    const wanted = { ...logOptionsOf(query, clock.nowMs()), follow: false };
    response.writeHead(200, { 'content-type': 'text/plain' });
    let isInsideLine = false;
    for (const path of paths) {
      if (isInsideLine) response.write('\n'); // the previous run's log ended without a line break
      isInsideLine = false;
      const source = { path, clock, signal, isRunning: async () => false };
      for await (const text of readLog(source, wanted)) {
        await writePart(response, text, signal);
        isInsideLine = text.at(-1) !== newline;
      }
    }
    response.end();
  } catch (error) {
    answerText(response, error instanceof LogOptionsError ? error.code : 500, messageOf(error));
  }
}
