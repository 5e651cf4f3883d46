/** Writes a line to the standard output. */
export const print = (line: string): void => void process.stdout.write(`${line}\n`);

/** Writes a notice to standard error, which keeps it out of the command's regular output. */
export const notice = (line: string): void => void process.stderr.write(`kuorum: ${line}\n`);
