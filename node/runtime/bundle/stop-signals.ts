/**
 * Indexed by CRI's Signal enum, whose values differ from the kernel's. 0 means the default of the image or the runtime.
 */
const names =
  'DEFAULT ABRT ALRM BUS CHLD CLD CONT FPE HUP ILL INT IO IOT KILL PIPE POLL PROF PWR QUIT SEGV STKFLT STOP SYS TERM TRAP ' +
  'TSTP TTIN TTOU URG USR1 USR2 VTALRM WINCH XCPU XFSZ';
const named = names.split(' ').map((name) => `SIG${name}`);

/** SIGRTMIN in glibc, from which programs count real-time signals */
const firstRealTime = 34;

/**
 * Returns a name such as `SIGTERM`, or the kernel's number for a real-time signal, which has no name in OCI runtimes.
 */
export function signalOf(number: number): string {
  return named[number] ?? String(firstRealTime + number - named.length);
}

/** Returns CRI's number for an image's `SIGTERM`, `TERM` or `SIGRTMIN+3`. Returns 0 for others, including `15`. */
export function signalNumberOf(text: string): number {
  const realTime = /^(?:SIG)?RTMIN(?:\+(\d+))?$/.exec(text);
  if (realTime !== null) return named.length + Number(realTime[1] ?? 0);
  return Math.max(0, named.indexOf(text.startsWith('SIG') ? text : `SIG${text}`));
}
