import type { Brief } from '../../diagnosis/model/brief.ts';
import type { EventNote } from '../../diagnosis/model/causes/cause.ts';
import type { Condition, ObjectLink } from '../../diagnosis/model/object.ts';
import type { Level } from '../../diagnosis/model/state-words.ts';
import type { ObjectRef } from './drafts.ts';

export interface ObjectRequest extends ObjectRef {
  /** the moment at which to show the object, in RFC 3339; '' means the present */
  readonly at: string;
  /** true to show the values of a Secret */
  readonly reveals?: boolean;
}

export interface Relative {
  readonly link: ObjectLink;
  readonly brief: Brief;
  readonly createdAt: string;
  /** 1 for a child, 2 for a child's child */
  readonly depth: number;
}

/** A one-line fact, such as the address of a Service. `link` makes the text a link. */
export interface Fact {
  readonly label: string;
  readonly text: string;
  readonly link?: Omit<ObjectLink, 'uid'>;
}

export interface ContainerView {
  readonly name: string;
  readonly image: string;
  readonly state: string;
  readonly isReady: boolean;
  readonly restarts: number;
  readonly isInit: boolean;
}

export interface RelatedRow {
  readonly level: Level;
  /** '' if the name in `link` serves as the title */
  readonly title: string;
  readonly link?: Omit<ObjectLink, 'uid'>;
  readonly texts: readonly string[];
}

/** A table of related items, such as the endpoints of a Service. */
export interface RelatedTable {
  readonly title: string;
  readonly rows: readonly RelatedRow[];
  /** shown below the rows */
  readonly remark: string;
}

export interface ObjectView {
  /** undefined if the object does not exist, or did not exist at the requested moment */
  readonly link?: ObjectLink;
  readonly brief: Brief;
  readonly createdAt: string;
  readonly yaml: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly facts: readonly Fact[];
  readonly tables: readonly RelatedTable[];
  readonly containers: readonly ContainerView[];
  readonly conditions: readonly Condition[];
  readonly events: readonly EventNote[];
  readonly owners: readonly Relative[];
  /** the first few of the object's descendants; those that need attention come first */
  readonly children: readonly Relative[];
  readonly childCount: number;
  /** true if the object is a pod or has pods */
  readonly hasLogs: boolean;
}
