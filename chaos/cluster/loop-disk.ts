import { execFile } from 'node:child_process';
import { cpSync, mkdirSync, renameSync, rmSync, rmdirSync, truncateSync, writeFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { UserError, messageOf } from '../../base/user-error.ts';
import { hasLoopDevices } from '../../node/kubelet/volumes/loop-device.ts';

/** The image is sparse, so it takes only the space that a replica uses. */
const imageBytes = 2 * 1024 ** 3;
/**
 * EXT4_IOC_SHUTDOWN with EXT4_GOING_FLAGS_NOLOGFLUSH: the file system stops at once, and writes neither data nor its
 * journal. It is a Perl script, because Node.js has no ioctl.
 */
const shutdown = 'open(my $d, "<", $ARGV[0]) or die $!; my $f = pack("L", 2); ioctl($d, 0x8004587d, $f) or die $!';
/** Selects ext4's weakest guarantees: neither a rename nor a journal commit flushes a file's data to disk. */
const mountOptions = 'loop,data=writeback,noauto_da_alloc';

async function run(program: string, ...args: string[]): Promise<void> {
  const env = { ...process.env, PATH: `${process.env['PATH']}:/usr/sbin:/sbin` };
  await promisify(execFile)(program, args, { env });
}

/** A replica's folder on its own ext4 file system, on which a simulated power cut loses all unsynced writes. */
export class LoopDisk {
  readonly #dir: string;
  readonly #image: string;
  #isMounted = false;
  /** the last operation; the next one waits for it */
  #last: Promise<unknown> = Promise.resolve();

  private constructor(dir: string) {
    this.#dir = dir;
    this.#image = `${dir}.img`;
  }

  /** Creates an empty disk at `dir`. Throws a UserError if this user or this machine cannot mount one. */
  static async create(dir: string): Promise<LoopDisk> {
    if (process.getuid?.() !== 0 || !hasLoopDevices()) {
      throw new UserError('power cuts need root on Linux, and loop devices (/dev/loop-control)', 2);
    }
    const disk = new LoopDisk(dir);
    mkdirSync(dir, { recursive: true });
    writeFileSync(disk.#image, '', { mode: 0o600 });
    truncateSync(disk.#image, imageBytes);
    try {
      await run('perl', '-e', '');
      await run('mkfs.ext4', '-q', '-N', '8192', '-J', 'size=16', disk.#image);
      await disk.#mount();
    } catch (error) {
      throw new UserError(`power cuts need perl, mkfs.ext4 and mount: ${messageOf(error)}`, 2, { cause: error });
    }
    return disk;
  }

  /** Discards all unsynced writes, and mounts the disk again. No process may be using the disk. */
  cutPower(): Promise<void> {
    return this.#inTurn(async () => {
      await run('perl', '-e', shutdown, this.#dir);
      await this.#unmount();
      // mount a copy, because another mount namespace may still hold the old file system and write to its image later
      await run('cp', '--sparse=always', this.#image, `${this.#image}.new`);
      renameSync(`${this.#image}.new`, this.#image);
      await this.#mount();
    });
  }

  /** Replaces the mounted disk by an ordinary folder with the same files, and deletes the disk image. */
  close(): Promise<void> {
    return this.#inTurn(async () => {
      const copy = `${this.#dir}.copy`;
      try {
        cpSync(this.#dir, copy, { recursive: true });
      } finally {
        await this.#unmount();
        rmSync(this.#image);
      }
      rmdirSync(this.#dir);
      renameSync(copy, this.#dir);
    });
  }

  #inTurn(operation: () => Promise<void>): Promise<void> {
    const done = this.#last.then(() => (this.#isMounted ? operation() : undefined));
    this.#last = done.catch(() => {});
    return done;
  }

  async #mount(): Promise<void> {
    await run('mount', '-t', 'ext4', '-o', mountOptions, this.#image, this.#dir);
    this.#isMounted = true;
  }

  async #unmount(): Promise<void> {
    await run('umount', '--lazy', this.#dir);
    this.#isMounted = false;
  }
}
