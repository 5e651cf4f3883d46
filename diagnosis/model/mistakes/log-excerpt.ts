/**
 * The number of log lines to read. It is high because the reason for a crash often appears above a long stack trace.
 */
export const readLinesMax = 200;

const errorLine = /^\S*(Error|Exception)\b|^(Caused by|Exception in|panic|fatal error)\b|\b(FATAL|ERROR|emerg)\b/;

export const isStackFrame = (line: string): boolean => /^\s+(at |File "|from |\.\.\. \d+ )|^\t\//.test(line);

/** Returns at most `count` lines: the end of the log, preceded by the log's last error if the end omits it. */
export function excerptOfLog(lines: readonly string[], count: number): readonly string[] {
  const at = lines.findLastIndex((line) => errorLine.test(line));
  if (at < 0 || at >= lines.length - count) return lines.slice(-count);
  return [...lines.slice(at, at + 3), '…', ...lines.slice(4 - count)];
}
