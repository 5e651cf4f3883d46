/**
 * By the numbers of CRI's enumeration Signal, which are not those of the kernel. 0 is the image's or the runtime's own
 * choice.
 */
const names =
  'DEFAULT ABRT ALRM BUS CHLD CLD CONT FPE HUP ILL INT IO IOT KILL PIPE POLL PROF PWR QUIT SEGV STKFLT STOP SYS TERM TRAP ' +
  'TSTP TTIN TTOU URG USR1 USR2 VTALRM WINCH XCPU XFSZ';
const named = names.split(' ').map((name) => `SIG${name}`);

/** of glibc, which programs count from */
const firstRealTime = 34;

/** `SIGTERM`; the kernel's number for one of the real-time signals, which OCI runtimes know by no name */
export function signalOf(number: number): string {
  return named[number] ?? String(firstRealTime + number - named.length);
}

/** The number of an image's `SIGTERM`, `TERM`, `15` or `SIGRTMIN+3`; 0 for one that CRI has no number for. */
export function signalNumberOf(text: string): number {
  const realTime = /^(?:SIG)?RTMIN(?:\+(\d+))?$/.exec(text);
  if (realTime !== null) return named.length + Number(realTime[1] ?? 0);
  return Math.max(0, named.indexOf(text.startsWith('SIG') ? text : `SIG${text}`));
}
