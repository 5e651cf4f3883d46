import { LoggedProcess } from '../../../testing/logged-process.ts';
import { findPeer } from '../../../testing/peers.ts';

/** `E1218 14:58:12.1 7 source.go:12] message` */
const klogLines = /^[WEF]\d{4} \S+ +\d+ ([^:\]]+)[^\]]*\] (.*)$/gm;

/** An upstream binary (installed by tools/install-peers.sh) that logs in klog's format. */
export class RealComponent extends LoggedProcess {
  /** Returns klog's warnings and errors, without time and line number. */
  readonly complaints = (): string[] =>
    [...this.log().matchAll(klogLines)].map(([, source, message]) => `${source}: ${message}`);

  override readonly stop = (): Promise<void> => {
    this.kill('SIGTERM');
    return this.ended;
  };
}

export const startRealComponent = (name: string, flags: readonly string[], folder: string): RealComponent =>
  new RealComponent(findPeer(name) ?? name, flags, { cwd: folder });
