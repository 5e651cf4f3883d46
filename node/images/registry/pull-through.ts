import { connectUnix } from '../../../base/net/unix-socket.ts';
import { messageOf } from '../../../base/message-of.ts';
import { ImageError, type ImageErrorCode } from '../image-error.ts';
import type { PullAuth } from './settings.ts';

/** A request to pull an image. It is sent as one line of JSON to a process in the host's network namespace. */
export interface PullRequest {
  /** the folder of the image store to pull into */
  readonly folder: string;
  readonly reference: string;
  readonly auth?: PullAuth;
}

/** The response to a `PullRequest`, also one line of JSON. */
export type PullOutcome = { readonly id: string } | { readonly code: ImageErrorCode; readonly message: string };

/**
 * Asks the process that listens on `socketPath` to pull an image. Resolves with the image's id.
 * The pull is cancelled if this process exits.
 */
export async function pullThrough(socketPath: string, request: PullRequest): Promise<string> {
  const socket = connectUnix(socketPath);
  let answer = '';
  try {
    socket.write(`${JSON.stringify(request)}\n`);
    for await (const text of socket.setEncoding('utf8')) answer += text;
  } catch (error) {
    const reason = `cannot reach this machine's balancer, which pulls images for its nodes: ${messageOf(error)}`;
    throw new ImageError('unavailable', reason, { cause: error });
  } finally {
    socket.destroy();
  }
  if (!answer.endsWith('\n')) throw new ImageError('unavailable', `the pull of ${request.reference} was interrupted`);
  const outcome = JSON.parse(answer) as PullOutcome;
  if ('id' in outcome) return outcome.id;
  throw new ImageError(outcome.code, outcome.message);
}
