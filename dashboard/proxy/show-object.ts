import { escapeValue } from '../../api/meta/fields.ts';
import type { EndpointSlice } from '../../api/types/discovery-v1.ts';
import { rfc3339, systemClock } from '../../base/clock.ts';
import { endpointSlices, apiVersionOf } from '../../client/resources.ts';
import { eventUidOf } from '../../diagnosis/model/causes/cluster-view.ts';
import { briefOf } from '../../diagnosis/model/brief.ts';
import { containersOf, factsOf } from '../model/facts.ts';
import { networkTables } from '../model/network-tables.ts';
import { conditionsOf, type AnyObject } from '../../diagnosis/model/object.ts';
import type { ObjectRequest, ObjectView, Relative } from '../model/object-view.ts';
import { levelRanks } from '../../diagnosis/model/state-words.ts';
import type { ApiAccess } from './api-access.ts';
import { sendWhenChanged } from './send-changes.ts';
import { WakeSignal } from './wake-signal.ts';
import type { Handler } from './exchange.ts';
import { followList } from './follow-list.ts';
import type { ClusterRecord, Recorded } from '../../diagnosis/record/cluster-record.ts';
import { briefAt, namedAt } from '../../diagnosis/record/past.ts';
import { hideSecrets } from '../../diagnosis/record/hide-secrets.ts';
import { RecordView, type HasAllObjects } from '../../diagnosis/record/record-view.ts';
import { yamlOf } from './yaml-lines.ts';

const relativesMax = 100;
const depthMax = 3;

const relativeOf = ({ link, brief, createdMs }: Recorded, depth: number): Relative => ({
  link,
  brief,
  createdAt: rfc3339(createdMs),
  depth,
});

/** False for an old ReplicaSet that has no pods and exists only for rollbacks. */
const isWorthShowing = ({ link, brief }: Recorded): boolean => link.kind !== 'replicasets.apps' || brief.text !== '0/0';

interface Below {
  readonly children: Relative[];
  childCount: number;
}

/** Adds an object's descendants: first those that need attention, and then the newest. */
function addBelow(record: ClusterRecord, uid: string, atMs: number, below: Below, depth = 1): Below {
  const owned = record.ownedBy(uid).flatMap((child) => {
    const brief = briefAt(record, child, atMs);
    return brief === undefined ? [] : [{ ...child, brief }].filter(isWorthShowing);
  });
  owned.sort((a, b) => levelRanks[a.brief.level] - levelRanks[b.brief.level] || b.createdMs - a.createdMs);
  for (const child of owned) {
    below.childCount++;
    if (below.children.length < relativesMax) below.children.push(relativeOf(child, depth));
    if (depth < depthMax) addBelow(record, child.link.uid, atMs, below, depth + 1);
  }
  return below;
}

const missing: ObjectView = {
  brief: { text: '', level: 'good' },
  createdAt: '',
  yaml: '',
  labels: {},
  facts: [],
  tables: [],
  containers: [],
  conditions: [],
  events: [],
  owners: [],
  children: [],
  childCount: 0,
  hasLogs: false,
};

/** Returns the part of the view that depends only on the object itself. */
function ownView(object: AnyObject, { kind, namespace, name, reveals }: ObjectRequest): ObjectView {
  const { uid = '', creationTimestamp, labels = {} } = object.metadata ?? {};
  return {
    ...missing,
    link: { kind, namespace, name, uid },
    brief: briefOf(object),
    createdAt: creationTimestamp ?? '',
    yaml: yamlOf(reveals === true ? object : hideSecrets(object)),
    labels,
    facts: factsOf(object),
    containers: containersOf(object),
    conditions: conditionsOf(object),
  };
}

interface Others {
  readonly record: ClusterRecord;
  readonly knows: HasAllObjects;
  /** a Service's EndpointSlices; unknown for past moments */
  readonly slices?: readonly EndpointSlice[];
}

function withOthers(view: ObjectView, { record, knows, slices }: Others, atMs: number): ObjectView {
  if (view.link === undefined) return view;
  const { kind, uid } = view.link;
  const recorded = record.objects.get(uid);
  const object = recorded && record.versionAt(recorded, atMs);
  const below = addBelow(record, uid, atMs, { children: [], childCount: 0 });
  return {
    ...view,
    ...below,
    tables:
      object === undefined
        ? []
        : networkTables(kind, object, slices, new RecordView(record, knows, systemClock.nowMs(), atMs)),
    events: record.events.about(eventUidOf(object) ?? uid, atMs),
    owners: (recorded === undefined ? [] : record.ownersOf(recorded)).reverse().map((owner) => relativeOf(owner, 0)),
    hasLogs: kind === 'pods' || below.children.some(({ link }) => link.kind === 'pods'),
  };
}

/** Returns the view of an object at a past moment, from the history in the ClusterRecord. */
function pastView(others: Others, request: ObjectRequest, atMs: number): ObjectView {
  const recorded = namedAt(others.record, request, atMs);
  const object = recorded && others.record.versionAt(recorded, atMs);
  return object === undefined ? missing : withOthers(ownView(object, request), others, atMs);
}

/**
 * Watches the EndpointSlices of a Service, because the ClusterRecord omits those that the EndpointSlice controller
 * manages. Returns a getter for them, which returns undefined while they are unknown.
 */
function followSlices(
  api: ApiAccess,
  { namespace, name }: ObjectRequest,
  bell: WakeSignal,
  signal: AbortSignal,
): () => EndpointSlice[] | undefined {
  const slices = new Map<string | undefined, EndpointSlice>();
  let isKnown = false;
  const show = (known: boolean): void => {
    isKnown = known;
    bell.ring();
  };
  const follower = {
    begin: () => slices.clear(),
    page: ({ items }: { readonly items: readonly EndpointSlice[] }) => {
      for (const slice of items) slices.set(slice.metadata?.uid, slice);
      return true;
    },
    complete: () => show(true),
    event: (type: string, slice: EndpointSlice) => {
      if (type === 'DELETED') slices.delete(slice.metadata?.uid);
      else slices.set(slice.metadata?.uid, slice);
      show(true);
    },
  };
  const own = { namespace, labelSelector: `kubernetes.io/service-name=${name}` };
  followList(api.client.resource(endpointSlices), own, follower, signal).catch(() => show(false));
  return () => (isKnown ? [...slices.values()] : undefined);
}

/** Sends an object with its owners, descendants and events, and again when any of these change. */
export const showObject =
  (api: ApiAccess, record: ClusterRecord, knows: HasAllObjects): Handler<'object'> =>
  async (request, { signal, send }) => {
    const { kind, namespace, name, at } = request;
    if (at !== '') return send(pastView({ record, knows }, request, Date.parse(at)));
    const bell = new WakeSignal();
    /** undefined until we know whether the object exists */
    let own: ObjectView | undefined;
    let failure: Error | undefined;
    const info = await api.kind(kind);
    const typed = (body: AnyObject): AnyObject => ({ apiVersion: apiVersionOf(info), kind: info.kind, ...body });
    const note = (now: AnyObject | undefined): void => {
      own = now === undefined ? missing : ownView(now, request);
      bell.ring();
    };
    // show the ClusterRecord's copy until the API server answers, except for Secrets: that copy hides their values
    const recorded = kind === 'secrets' || !knows(kind, namespace) ? undefined : record.named(request);
    const known = recorded && record.versionAt(recorded);
    if (known !== undefined) note(known);
    const follower = {
      page: ({ items: [found] }: { readonly items: readonly AnyObject[] }) => {
        note(found && typed(found));
        return true;
      },
      event: (type: string, body: AnyObject) => note(type === 'DELETED' ? undefined : typed(body)),
    };
    const only = { namespace, fieldSelector: `metadata.name=${escapeValue(name)}` };
    followList(api.client.resource(await api.ref(kind)), only, follower, signal).catch((error: Error) => {
      failure = error;
      bell.ring();
    });
    const slices = kind === 'services' ? followSlices(api, request, bell, signal) : undefined;
    await sendWhenChanged<'object'>({ signal, send }, record, bell, () => {
      if (failure !== undefined) throw failure;
      return own && withOthers(own, { record, knows, slices: slices?.() }, Infinity);
    });
  };
