import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { join } from 'node:path';

export interface CommandResult {
  readonly output: string;
  readonly exitCode: number;
}

const prompt = 'laptop login: ';

/** An emulated computer without a network card. The test types on its serial console and reads the output. */
export class Emulator {
  readonly #process: ChildProcessWithoutNullStreams;
  readonly #ended: Promise<void>;
  #printed = '';
  #wake: () => void = () => {};
  #commands = 0;

  /** `accelerator` is QEMU's `tcg` or `kvm`. kvm is about ten times faster, but the processor must support it. */
  constructor(folder: string, accelerator: string) {
    const options = [
      ['-accel', accelerator === 'tcg' ? 'tcg,thread=multi' : accelerator],
      ['-cpu', 'max'],
      ['-smp', '2'],
      ['-m', '4096'],
      ['-nodefaults', '-nographic', '-no-reboot'],
      ['-nic', 'none'],
      ['-serial', 'stdio'],
      ['-drive', `file=${join(folder, 'disk.img')},if=virtio,format=raw,cache=unsafe`],
      ['-kernel', join(folder, 'kernel')],
      ['-initrd', join(folder, 'initrd')],
      ['-append', 'root=/dev/vda console=ttyS0 quiet systemd.show_status=0 mitigations=off'],
    ];
    this.#process = spawn('qemu-system-x86_64', options.flat());
    this.#ended = new Promise((resolve) => this.#process.once('close', () => resolve()));
    this.#process.stdout.on('data', (chunk: Buffer) => {
      this.#printed += chunk.toString();
      this.#wake();
    });
    this.#process.stderr.pipe(process.stderr);
  }

  /** Logs the user in on the console, which opens a new session. */
  async logIn(user: string, timeoutMs: number): Promise<void> {
    await this.#until(prompt, timeoutMs);
    this.#type(user);
    await this.#until(user === 'root' ? '# ' : '$ ', timeoutMs);
    this.#type("bind 'set enable-bracketed-paste off'; PS1=''; PS2=''; stty -echo cols 200");
    await this.run('true', timeoutMs);
  }

  async run(command: string, timeoutMs: number): Promise<CommandResult> {
    const mark = `end-of-command-${++this.#commands}`;
    this.#printed = '';
    // type the end marker in two halves, so that the console's echo of the command does not match it
    this.#type(`{ ${command}\n} 2>&1 </dev/null; printf '\\n%s%s=%s;\\n' ${mark.slice(0, 6)} ${mark.slice(6)} $?`);
    const text = await this.#until(new RegExp(String.raw`\n?${mark}=(\d+);`), timeoutMs);
    const [whole, exitCode] = new RegExp(String.raw`\n?${mark}=(\d+);[^]*$`).exec(text) ?? [''];
    return { output: text.slice(0, text.length - whole.length).trim(), exitCode: Number(exitCode) };
  }

  /** Logs in as root and powers off. The console must be at the login prompt. Resolves when the computer is off. */
  async shutDown(): Promise<void> {
    this.#type('root');
    await this.#until('# ', 60_000);
    this.#type('systemctl poweroff');
    await this.#ended;
  }

  /** Cuts the power. */
  async kill(): Promise<void> {
    this.#process.kill('SIGKILL');
    await this.#ended;
  }

  #type(line: string): void {
    this.#process.stdin.write(`${line}\n`);
  }

  /** Resolves with the console's output once that output contains `wanted`. */
  async #until(wanted: string | RegExp, timeoutMs: number): Promise<string> {
    const timeout = new Promise<never>((_, reject) => {
      const text = `not printed within ${timeoutMs / 1000} s: ${String(wanted)}. The last lines:\n`;
      const timer = setTimeout(() => reject(new Error(text + this.#printed.slice(-2000))), timeoutMs);
      timer.unref();
    });
    for (;;) {
      const printed = this.#printed.replaceAll('\r', '');
      if (typeof wanted === 'string' ? printed.includes(wanted) : wanted.test(printed)) return printed;
      await Promise.race([new Promise<void>((resolve) => (this.#wake = resolve)), timeout]);
    }
  }
}
