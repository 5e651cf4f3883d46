import { spawn } from 'node:child_process';
import { findPeer } from '../../../testing/peers.ts';

const logBytesMax = 4 * 1024 * 1024;

export interface RealComponent {
  /** returns klog's warnings and errors, without time and source */
  readonly complaints: () => string[];
  readonly isAlive: () => boolean;
  stop(): Promise<void>;
}

/** `E1218 14:58:12.1 7 source.go:12] message` */
const klogLine = /^[WEF]\d{4} \S+ +\d+ ([^\]]+)\] (.*)$/;

/** Starts a real program (tools/install-peers.sh) that logs in klog's format. */
export function startRealComponent(name: string, flags: readonly string[], folder: string): RealComponent {
  const child = spawn(findPeer(name) ?? name, flags, { stdio: ['ignore', 'pipe', 'pipe'], cwd: folder });
  let log = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text: string) => (log = (log + text).slice(-logBytesMax)));
  }
  const ended = new Promise<void>((resolve) => child.once('close', () => resolve()));
  return {
    complaints: () =>
      log.split('\n').flatMap((line) => {
        const [, place, message] = klogLine.exec(line) ?? [];
        return message === undefined ? [] : [`${place?.split(':')[0]}: ${message}`];
      }),
    isAlive: () => child.exitCode === null && child.signalCode === null,
    stop: async () => {
      child.kill('SIGTERM');
      await ended;
    },
  };
}
