import type { HTTPGetAction, LifecycleHandler } from '../../../api/types/core-v1.ts';
import { sleep } from '../../../base/clock.ts';
import { messageOf } from '../../../client/api-errors.ts';
import type { StarterOptions } from './container-starter.ts';
import { getHttp, plainAnswer } from '../probes/http-action.ts';
import type { ProbeTarget } from '../probes/probe-runner.ts';

/**
 * Sends the hook's request; any response counts as success. If the server does not speak TLS, the request is repeated
 * over plain HTTP, without the Authorization header.
 */
async function callHttp(action: HTTPGetAction, target: ProbeTarget, signal: AbortSignal | undefined): Promise<void> {
  const options = { purpose: 'lifecycle', signal };
  try {
    await getHttp(action, target, options);
  } catch (error) {
    if (action.scheme !== 'HTTPS' || !messageOf(error).endsWith(plainAnswer)) throw error;
    const httpHeaders = action.httpHeaders?.filter(({ name }) => name.toLowerCase() !== 'authorization');
    await getHttp({ ...action, scheme: 'HTTP', httpHeaders }, target, options);
  }
}

/**
 * Runs a postStart or preStop hook to completion. Resolves with the reason if it failed, and never rejects. For a
 * simulated container, exec and HTTP hooks succeed without running.
 */
export async function runHook(
  hook: LifecycleHandler,
  target: ProbeTarget,
  { cri, clock, isSimulated }: Pick<StarterOptions, 'cri' | 'clock' | 'isSimulated'>,
  signal?: AbortSignal,
): Promise<string | undefined> {
  try {
    if (hook.sleep) await sleep(hook.sleep.seconds * 1000, clock, signal);
    else if (hook.exec) {
      if (isSimulated(target.containerId)) return undefined;
      const request = { containerId: target.containerId, cmd: hook.exec.command ?? [], timeout: 0 };
      const { exitCode, stderr } = await cri.call('ExecSync', request, { timeoutMs: Infinity });
      if (exitCode !== 0) return `exited with ${exitCode}: ${Buffer.from(stderr).toString()}`;
    } else if (hook.httpGet) {
      if (!isSimulated(target.containerId)) await callHttp(hook.httpGet, target, signal);
    } else return 'invalid handler: a hook can be exec, httpGet or sleep';
    return undefined;
  } catch (error) {
    return messageOf(error);
  }
}
