import { allContainers } from '../../../api/pods/containers.ts';
import { messageOf } from '../../../client/api-errors.ts';
import { GrpcError, grpcCode } from '../../../wire/grpc/server.ts';
import type { CriClient } from '../../cri/client.ts';
import { containerState } from '../../cri/types.ts';
import { type KubeletRequest, answerText, closeSignalOf, writePart } from './kubelet-request.ts';
import { logContainerId } from './log-container.ts';
import { logOptionsOf, LogOptionsError } from './log-options.ts';
import { readLog } from './log-reader.ts';

/** GET /containerLogs/NAMESPACE/POD/CONTAINER */
export async function containerLogs({ options, request, response, parts, query }: KubeletRequest): Promise<void> {
  const [, namespace = '', podName = '', container = ''] = parts;
  if (request.method !== 'GET') {
    answerText(response, 405, '405: Method Not Allowed');
    return;
  }
  const pod = await options.podNamed(namespace, podName);
  if (pod === undefined) {
    answerText(response, 404, `pod ${JSON.stringify(podName)} does not exist`);
    return;
  }
  if (!allContainers(pod).some(({ name }) => name === container)) {
    answerText(response, 404, `container ${JSON.stringify(container)} not found in pod ${JSON.stringify(podName)}`);
    return;
  }
  try {
    const asked = logOptionsOf(query, options.clock.nowMs());
    const id = logContainerId(pod, container, asked.previous);
    const { status } = await options.cri.call('ContainerStatus', { containerId: id });
    const signal = closeSignalOf(response);
    const begin = () => (response.headersSent ? undefined : response.writeHead(200, { 'content-type': 'text/plain' }));
    const openLog = options.openLog;
    const source = {
      path: status.logPath,
      open: openLog && (() => openLog(id)),
      clock: options.clock,
      signal,
      isRunning: () => {
        // the reader is about to wait for more lines, so send the headers now instead of with the first line
        begin()?.flushHeaders();
        return isRunning(options.cri, id);
      },
    };
    for await (const text of readLog(source, asked)) {
      begin();
      await writePart(response, text, signal);
    }
    begin();
    response.end();
  } catch (error) {
    const isLost = error instanceof GrpcError && error.code === grpcCode.notFound;
    const text = isLost
      ? `the log of container ${JSON.stringify(container)} is gone: the node no longer has that run`
      : messageOf(error);
    answerText(response, error instanceof LogOptionsError ? error.code : 400, text);
  }
}

async function isRunning(cri: Pick<CriClient, 'call'>, containerId: string): Promise<boolean> {
  try {
    const { status } = await cri.call('ContainerStatus', { containerId });
    return status.state === containerState.running;
  } catch (error) {
    // containers keep running while their runtime restarts or hangs. After other errors, they count as removed
    return (
      error instanceof GrpcError && (error.code === grpcCode.unavailable || error.code === grpcCode.deadlineExceeded)
    );
  }
}
