/**
 * The signal names in the order of CRI's Signal enum, whose values differ from the kernel's. 0 means the default signal
 * of the image or the runtime.
 */
const names =
  'DEFAULT ABRT ALRM BUS CHLD CLD CONT FPE HUP ILL INT IO IOT KILL PIPE POLL PROF PWR QUIT SEGV STKFLT STOP SYS TERM TRAP ' +
  'TSTP TTIN TTOU URG USR1 USR2 VTALRM WINCH XCPU XFSZ';
const named = names.split(' ').map((name) => `SIG${name}`);

/** glibc's SIGRTMIN, the base of names such as `SIGRTMIN+3` */
const firstRealTime = 34;
const lastRealTime = 64;

/**
 * Converts a value of CRI's Signal enum to a name such as `SIGTERM`. A real-time signal becomes the kernel's number,
 * because OCI runtimes have no name for it.
 */
export function signalOf(number: number): string {
  return named[number] ?? String(firstRealTime + number - named.length);
}

/** Converts an image's stop signal (`SIGTERM`, `TERM`, `SIGRTMIN+3`) to CRI's enum. Other forms, like `15`, give 0. */
export function signalNumberOf(text: string): number {
  const realTime = /^(?:SIG)?RTMIN(?:\+(\d+))?$/.exec(text);
  if (realTime !== null) return named.length + Number(realTime[1] ?? 0);
  const fromLast = /^(?:SIG)?RTMAX(?:-(\d+))?$/.exec(text);
  if (fromLast !== null) return named.length + lastRealTime - firstRealTime - Number(fromLast[1] ?? 0);
  return Math.max(0, named.indexOf(text.startsWith('SIG') ? text : `SIG${text}`));
}

/** Converts an image's stop signal to a form that `runc kill` accepts. */
export const signalForRuntime = (text: string): string =>
  /RTM(IN|AX)/.test(text) ? signalOf(signalNumberOf(text)) : text;
