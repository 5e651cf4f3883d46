/** Writes a line to the standard output. */
export const print = (line: string): void => void process.stdout.write(`${line}\n`);

/** Writes to the standard output. If its buffer is full, waits until it drains (backpressure). */
export const writeOutput = (data: string | Uint8Array): Promise<void> =>
  new Promise((resolve) => {
    if (process.stdout.write(data)) resolve();
    else process.stdout.once('drain', resolve);
  });

/** Writes a notice to standard error, which keeps it out of the command's regular output. */
export const notice = (line: string): void => void process.stderr.write(`kuorum: ${line}\n`);

const ignore = (): void => {};

/** Keeps a command running after its terminal or pipe has closed, so it can finish a change or stop its cluster. */
export function ignoreOutputErrors(): void {
  for (const stream of [process.stdout, process.stderr]) stream.off('error', ignore).on('error', ignore);
}
