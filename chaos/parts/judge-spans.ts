import { faultText, type FaultRecord } from '../faults/fault-record.ts';
import { causeOf, type Outage } from '../report/availability.ts';
import { secondsText } from '../waits.ts';

/** A period in which something did not work. */
export interface BadSpan extends Outage {
  /** describes the failure, such as `no write succeeded` */
  readonly what: string;
  /** true if it was still ongoing at the end of the run */
  readonly isOpen?: boolean;
  readonly detail?: string;
}

/** Reports a problem for each span longer than `limitMs`. The time before the first fault does not count. */
export function judgeSpans(
  spans: readonly BadSpan[],
  faults: readonly FaultRecord[],
  limitMs: number,
): { problems: string[]; longestMs: number } {
  const firstMs = faults[0]?.fromMs ?? 0;
  const counted = spans
    .filter(({ toMs }) => toMs >= firstMs)
    .map((span) => ({ ...span, fromMs: Math.max(span.fromMs, firstMs) }));
  const problems = counted
    .filter(({ fromMs, toMs }) => toMs - fromMs > limitMs || limitMs === 0)
    .map((span) => {
      const { what, fromMs, toMs, isOpen, detail } = span;
      const cause = causeOf(span, faults) ?? faults.findLast((fault) => fault.fromMs <= fromMs);
      const length = `${secondsText(toMs - fromMs)}, from ${(fromMs / 1000).toFixed(1)} s on${isOpen ? ', until we stopped waiting' : ''}`;
      return `${cause ? `after ${faultText(cause)}, ` : ''}${what} for ${length}${detail ? `\n  ${detail}` : ''}`;
    });
  return { problems, longestMs: counted.reduce((most, { fromMs, toMs }) => Math.max(most, toMs - fromMs), 0) };
}
