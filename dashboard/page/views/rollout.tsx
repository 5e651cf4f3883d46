import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import type { Rollout, RolloutGroup } from '../../../diagnosis/model/rollout.ts';
import { Mark } from '../parts/mark.tsx';
import { useTopic } from '../use-topic.ts';

/** A longer rollout is sped up to play in about this time. Each step still takes from `stepMsMin` to `stepMsMax`. */
const playMs = 20_000;
const stepMsMin = 250;
const stepMsMax = 2000;

const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;

const Group = ({ group: { name, wanted, pods } }: { group: RolloutGroup }) => (
  <li>
    <h2>
      {name} <span class="quiet">wants {wanted}</span>
    </h2>
    <ul class="pods">
      {pods.map((pod) => (
        <li key={pod.name} class={pod.level}>
          <Mark level={pod.level} />
          <b>{pod.name.slice(pod.name.lastIndexOf('-') + 1)}</b> {pod.state}
        </li>
      ))}
    </ul>
  </li>
);

/** Shows the frames one after the other, with their original pauses, but shortens long ones. */
function usePlayer({ frames }: Rollout) {
  const frame = useSignal(0);
  const isPlaying = useSignal(false);
  const last = frames.length - 1;
  const at = Math.min(frame.value, last);
  useEffect(() => {
    if (!isPlaying.value) return undefined;
    if (at >= last) {
      isPlaying.value = false;
      return undefined;
    }
    const whole = Math.max(1, frames[last]?.afterMs ?? 1);
    const pause = (frames[at + 1]?.afterMs ?? 0) - (frames[at]?.afterMs ?? 0);
    const waitMs = Math.min(stepMsMax, Math.max(stepMsMin, pause * Math.min(1, playMs / whole)));
    const timer = setTimeout(() => (frame.value = at + 1), waitMs);
    return () => clearTimeout(timer);
  }, [isPlaying.value, at, last]);
  const play = (): void => {
    if (at >= last) frame.value = 0;
    isPlaying.value = !isPlaying.value;
  };
  const show = (next: number): void => {
    isPlaying.value = false;
    frame.value = next;
  };
  return { at, last, isPlaying: isPlaying.value, play, show };
}

function Player({ rollout }: { rollout: Rollout }) {
  const { at, last, isPlaying, play, show } = usePlayer(rollout);
  const frame = rollout.frames[at];
  if (frame === undefined) return null;
  return (
    <div class="rollout">
      <p class="tools">
        <button type="button" class="action main" onClick={play}>
          {isPlaying ? 'Pause' : 'Play'}
        </button>
        <input
          type="range"
          min={0}
          max={last}
          value={at}
          aria-label="Step of the rollout"
          aria-valuetext={frame.event}
          onInput={({ currentTarget }) => show(Number(currentTarget.value))}
        />
        <span class="quiet">
          {at + 1} of {last + 1}
        </span>
      </p>
      <p class="event" role="status">
        <time>{seconds(frame.afterMs)}</time> {frame.event}
      </p>
      <ul class="groups">
        {frame.groups.map((group) => (
          <Group key={group.name} group={group} />
        ))}
      </ul>
    </div>
  );
}

/** Replays the last rollout of a workload, step by step. */
export function RolloutView({ kind, namespace, name }: { kind: string; namespace: string; name: string }) {
  const rollout = useTopic('rollout', { kind, namespace, name }, `${kind}/${namespace}/${name}`).value.value;
  if (rollout === undefined) return null;
  if (rollout.frames.length === 0) {
    return <p class="quiet edge">Nothing was rolled out within the last hour. The next rollout appears here.</p>;
  }
  return <Player rollout={rollout} />;
}
