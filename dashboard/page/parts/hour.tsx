import { counted } from '../../../base/text/counted.ts';
import type { Minute } from '../../../diagnosis/model/changes.ts';
import { clockText } from '../clock-text.ts';
import { changeQuery, moment } from '../route.ts';

const heightMax = 30;

/** The last hour, with one bar per minute. A click on a bar shows the cluster at the end of that minute. */
export function Hour({ minutes }: { minutes: readonly Minute[] }) {
  const most = Math.max(8, ...minutes.map(({ intended, others }) => intended + others));
  const heightOf = (count: number): number => (count === 0 ? 0 : Math.max(2, (count / most) * heightMax));
  const minuteOf = (at: string): string => at.slice(0, 16);
  return (
    <>
      <p class="hour-axis">Changes a minute, 0 to {most}</p>
      <div class="hour" role="group" aria-label="Changes of the last hour, by minute">
        {minutes.map(({ at, intended, others }) => {
          const end = new Date(Date.parse(at) + 59_999).toISOString();
          const time = clockText(at).slice(0, 5);
          const isShown = moment.value !== '' && minuteOf(moment.value) === minuteOf(at);
          const label = `${time}: ${counted(intended, 'change')}, ${others} by the cluster itself`;
          return (
            <button
              key={at}
              type="button"
              title={label}
              aria-label={label}
              aria-pressed={isShown}
              tabIndex={intended + others > 0 ? 0 : -1}
              onClick={() => changeQuery({ at: isShown ? '' : end })}
            >
              <span class="others" style={{ height: `${heightOf(others)}px` }} />
              <span class="intended" style={{ height: `${heightOf(intended)}px` }} />
            </button>
          );
        })}
      </div>
      <p class="hour-axis" aria-hidden="true">
        {minutes
          .filter((_, i) => i % 15 === 0)
          .map(({ at }) => (
            <span key={at}>{clockText(at).slice(0, 5)}</span>
          ))}
        <span>now</span>
      </p>
    </>
  );
}
