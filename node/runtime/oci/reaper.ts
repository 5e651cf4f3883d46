/**
 * The machine code for each `process.arch`. The program ignores SIGCHLD, so that the kernel reaps its children, and
 * then sleeps.
 */
const programs: Readonly<Record<string, { readonly machine: number; readonly code: string }>> = {
  x64: {
    machine: 62,
    code:
      'b80d000000' + // mov eax, 13 (rt_sigaction)
      'bf11000000' + // mov edi, 17 (SIGCHLD)
      '488d3517000000' + // lea rsi, [action]
      '31d2' + // xor edx, edx
      '41ba08000000' + // mov r10d, 8 (bytes of a signal set)
      '0f05' + // syscall
      'b822000000' + // sleep: mov eax, 34 (pause)
      '0f05' + // syscall
      'ebf7' + // jmp sleep
      '00000000',
  },
  arm64: {
    machine: 183,
    code:
      '200280d2' + // mov x0, 17 (SIGCHLD)
      'a1010010' + // adr x1, action
      '020080d2' + // mov x2, 0
      '030180d2' + // mov x3, 8 (bytes of a signal set)
      'c81080d2' + // mov x8, 134 (rt_sigaction)
      '010000d4' + // svc 0
      '000080d2' + // sleep: mov x0, 0
      '010080d2' + // mov x1, 0
      '020080d2' + // mov x2, 0
      '030080d2' + // mov x3, 0
      '280980d2' + // mov x8, 73 (ppoll)
      '010000d4' + // svc 0
      'faffff17' + // b sleep
      '00000000',
  },
};
/** struct sigaction: SIG_IGN, no flags, no restorer, an empty mask */
const action = `01${'00'.repeat(31)}`;

const address = 0x400000n;
const headBytes = 64 + 56;

export const hasReaperProgram = (architecture: string): boolean => architecture in programs;

/**
 * Builds the init program for pods with a shared process namespace: a static executable of about 200 bytes.
 * An ordinary program would need host files such as libc, which containers could then read through /proc/1/root.
 */
export function reaperProgram(architecture: string): Buffer {
  const program = programs[architecture];
  if (program === undefined) throw new Error(`pods cannot share a process namespace on ${architecture}`);
  const code = Buffer.from(program.code + action, 'hex');
  const head = Buffer.alloc(headBytes);
  head.write('\x7fELF\x02\x01\x01', 'latin1'); // 64 bits, little endian, version 1
  head.writeUInt16LE(2, 16); // executable
  head.writeUInt16LE(program.machine, 18);
  head.writeUInt32LE(1, 20);
  head.writeBigUInt64LE(address + BigInt(headBytes), 24); // entry point
  head.writeBigUInt64LE(64n, 32); // program headers
  head.writeUInt16LE(64, 52);
  head.writeUInt16LE(56, 54);
  head.writeUInt16LE(1, 56);
  head.writeUInt32LE(1, 64); // one loadable segment
  head.writeUInt32LE(5, 68); // read and execute
  head.writeBigUInt64LE(address, 80);
  head.writeBigUInt64LE(address, 88);
  head.writeBigUInt64LE(BigInt(headBytes + code.length), 96);
  head.writeBigUInt64LE(BigInt(headBytes + code.length), 104);
  head.writeBigUInt64LE(0x1000n, 112);
  return Buffer.concat([head, code]);
}
