import { useSignal } from '@preact/signals';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { countText } from '../../model/count-text.ts';
import { plainText } from '../../../diagnosis/model/log-colors.ts';
import type { LogLine } from '../../model/log-lines.ts';
import { clockText } from '../clock-text.ts';
import { subscribe, welcome } from '../live.ts';
import { LogText } from '../parts/log-text.tsx';

/** The number of lines that the page keeps; it drops older ones. */
const linesMax = 4000;
const hues = [205, 330, 95, 265, 30, 165, 300, 60];

/** `web-6d4b-x2x9p` → `x2x9p`: the part that tells pods of a workload apart. */
const shortName = (pod: string): string => pod.split('-').at(-1) ?? pod;
const hueOf = (pod: string): number =>
  hues[pod.split('').reduce((sum, letter) => sum + letter.charCodeAt(0), 0) % hues.length] ?? 0;

function useLog(kind: string, namespace: string, name: string, previous: boolean) {
  const lines = useSignal<readonly LogLine[]>([]);
  const state = useSignal({ sources: 0, failures: [] as readonly string[] });
  // `welcome` changes with each reconnect. Clear the lines then, because the proxy sends the last ones again
  useEffect(() => {
    lines.value = [];
    const subscription = subscribe('logs', { kind, namespace, name, previous }, (batch) => {
      state.value = batch;
      if (batch.lines.length > 0) lines.value = [...lines.value, ...batch.lines].slice(-linesMax);
    });
    return () => subscription.end();
  }, [kind, namespace, name, previous, welcome.value]);
  return { lines, state };
}

/** The merged logs of a pod, or of all pods of a workload. New pods are added as they appear. */
export function LogsView({ kind, namespace, name }: { kind: string; namespace: string; name: string }) {
  const previous = useSignal(false);
  const filter = useSignal('');
  const wraps = useSignal(true);
  const { lines, state } = useLog(kind, namespace, name, previous.value);
  const box = useRef<HTMLDivElement>(null);
  const isAtEnd = useRef(true);
  const words = filter.value.toLowerCase();
  const shown =
    words === '' ? lines.value : lines.value.filter(({ text }) => plainText(text).toLowerCase().includes(words));
  const pods = new Set(lines.value.map(({ pod }) => pod));
  const hasContainers = new Set(lines.value.map(({ container }) => container)).size > 1;
  useLayoutEffect(() => {
    if (isAtEnd.current) box.current?.scrollTo(0, box.current.scrollHeight);
  });
  return (
    <div class="logs">
      <div class="tools">
        <input
          type="search"
          placeholder="Find in the lines"
          aria-label="Find in the lines"
          onInput={({ currentTarget }) => (filter.value = currentTarget.value)}
        />
        <label>
          <input type="checkbox" checked={wraps.value} onChange={() => (wraps.value = !wraps.value)} /> Wrap lines
        </label>
        <label>
          <input type="checkbox" checked={previous.value} onChange={() => (previous.value = !previous.value)} /> Before
          the last restart
        </label>
        <span class="quiet">{countText(shown.length)} lines</span>
      </div>
      {state.value.failures.map((failure) => (
        <p key={failure} class="quiet edge">
          {failure}
        </p>
      ))}
      <div
        ref={box}
        class={`lines${wraps.value ? ' wrapped' : ''}`}
        tabIndex={0}
        role="log"
        aria-label={`Log of ${name}`}
        onScroll={({ currentTarget: { scrollTop, scrollHeight, clientHeight } }) =>
          (isAtEnd.current = scrollHeight - scrollTop - clientHeight < 40)
        }
      >
        {shown.map((line) => (
          <div key={`${line.pod}${line.container}${line.at}`}>
            <time dateTime={line.at}>{clockText(line.at)}</time>
            {pods.size > 1 && (
              <b style={{ '--hue': hueOf(line.pod) }} title={line.pod}>
                {shortName(line.pod)}
              </b>
            )}
            {hasContainers && <i>{line.container}</i>}
            <span>
              <LogText text={line.text} />
            </span>
          </div>
        ))}
      </div>
    </div>
  );
}
