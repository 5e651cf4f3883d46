import { useSignal } from '@preact/signals';
import type { ObjectLink } from '../../../diagnosis/model/object.ts';
import type { UseRange } from '../../model/use.ts';
import { useTopic } from '../use-topic.ts';

/** The size of the plot, and the margins for its labels. */
const width = 260;
const height = 56;
const margin = { left: 60, top: 8, bottom: 18 };

type Values = readonly (number | null)[];

/** Returns the parts of a line between gaps, as points. 0 is at the bottom. */
function partsOf(values: Values, most: number): string[] {
  const parts: string[][] = [[]];
  const step = width / values.length;
  for (const [i, value] of values.entries()) {
    const part = parts.at(-1);
    if (value === null) parts.push([]);
    else {
      const y = (height - (value / most) * height).toFixed(1);
      // draw each value as a horizontal segment over its period, so that an isolated value is visible too
      part?.push(`${(i * step).toFixed(1)},${y}`, `${((i + 1) * step).toFixed(1)},${y}`);
    }
  }
  return parts.filter((part) => part.length > 0).map((part) => part.join(' '));
}

interface CurveProps {
  readonly title: string;
  readonly values: Values;
  readonly text: (value: number) => string;
  /** the top of the axis is this value times a power of two */
  readonly unit: number;
  /** the label of the oldest value */
  readonly start: string;
}

function Curve({ title, values, text, unit, start }: CurveProps) {
  const measured = values.filter((value) => value !== null);
  const now = measured.at(-1) ?? 0;
  const most = Math.max(...measured);
  const top = unit * 2 ** Math.ceil(Math.log2(Math.max(1, most / unit)));
  const box = [-margin.left, -margin.top, width + margin.left, height + margin.top + margin.bottom].join(' ');
  return (
    <figure>
      <figcaption>
        <span class="quiet">{title}</span> {text(now)}
        {text(most) !== text(now) && <small>at most {text(most)}</small>}
      </figcaption>
      <svg class="line" viewBox={box} role="img" aria-label={`${title}: ${text(now)}`}>
        <path class="axes" d={`M${width} 0H0V${height}H${width}`} />
        <text x={-6} y={4} text-anchor="end">
          {text(top)}
        </text>
        <text x={-6} y={height + 3} text-anchor="end">
          0
        </text>
        <text y={height + 15}>{start}</text>
        <text x={width} y={height + 15} text-anchor="end">
          now
        </text>
        {partsOf(values, top).map((points) => (
          <polyline key={points} points={points} />
        ))}
      </svg>
    </figure>
  );
}

const cpuText = (millis: number): string => (millis < 1000 ? `${millis} m` : `${(millis / 1000).toFixed(1)} cores`);
const memoryText = (bytes: number): string =>
  bytes < 2 ** 30 ? `${(bytes / 2 ** 20).toFixed(0)} MiB` : `${(bytes / 2 ** 30).toFixed(1)} GiB`;
const rangeWords: Readonly<Record<UseRange, string>> = { hour: 'Last hour', day: 'Last day' };

/** CPU and memory usage of the last hour or day. It shows nothing if the cluster has no metrics. */
export function Use({ of: { kind, namespace, name, uid } }: { of: ObjectLink }) {
  const range = useSignal<UseRange>('hour');
  const request = { kind, namespace, name, range: range.value };
  const view = useTopic('use', request, `${uid} ${range.value}`).value.value;
  if (view === undefined || view.cpuMillis.length === 0) return null;
  const start = view.isHistory ? `1 ${range.value} ago` : 'page opened';
  return (
    <section class="use" aria-label="Use of CPU and memory">
      <Curve title="CPU" values={view.cpuMillis} text={cpuText} unit={10} start={start} />
      <Curve title="Memory" values={view.memoryBytes} text={memoryText} unit={2 ** 20} start={start} />
      {view.isHistory ? (
        <p class="ranges">
          {(['hour', 'day'] as const).map((each) => (
            <button key={each} type="button" aria-pressed={range.value === each} onClick={() => (range.value = each)}>
              {rangeWords[each]}
            </button>
          ))}
        </p>
      ) : (
        <p class="quiet">since this page was opened</p>
      )}
    </section>
  );
}
