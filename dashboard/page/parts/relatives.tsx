import type { Relative } from '../../model/object-view.ts';
import { kindNamed } from '../kinds.ts';
import { objectHref } from '../route.ts';
import { Age } from './age.tsx';
import { Mark } from './mark.tsx';

/** The objects that an object owns, directly or indirectly, indented like a tree. */
export const Relatives = ({ of }: { of: readonly Relative[] }) => (
  <ul class="relatives">
    {of.map(({ link, brief, createdAt, depth }) => (
      <li key={link.uid} style={{ paddingLeft: `${(depth - 1) * 18}px` }}>
        <Mark level={brief.level} state={brief.text} />
        <a href={objectHref(link.kind, link.namespace, link.name)}>{link.name}</a>
        <span class="quiet">{kindNamed(link.kind)?.kind ?? link.kind}</span>
        <span class={`state ${brief.level}`}>{brief.text}</span>
        <Age since={createdAt} />
      </li>
    ))}
  </ul>
);
