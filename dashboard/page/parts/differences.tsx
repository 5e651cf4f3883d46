import type { Difference } from '../../../diagnosis/model/differences.ts';

/** Shortens a path for display: `spec.template.spec.containers[web].image` → `containers[web].image`. */
const shortPath = (path: string): string =>
  path.replace(/^spec\.(jobTemplate\.spec\.)?(template\.spec\.)?|^status\.(conditions\[)?/, (start) =>
    start.endsWith('[') ? 'condition [' : '',
  );

/** Multi-line YAML is shown below its field. */
const classOf = (text: string): string | undefined => (text.includes('\n') ? 'block' : undefined);

export const Differences = ({ of, isShort = false }: { of: readonly Difference[]; isShort?: boolean }) => (
  <ul class="differences">
    {of.map(({ path, before, after, by }) => (
      <li key={path}>
        <span class="field" title={path}>
          {isShort ? shortPath(path) : path}
        </span>
        {before !== undefined && <del class={classOf(before)}>{before}</del>}
        {after !== undefined && <ins class={classOf(after)}>{after}</ins>}
        {by !== undefined && <small>by {by}</small>}
      </li>
    ))}
  </ul>
);
