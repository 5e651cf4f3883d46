/**
 * The messages between the page and the proxy. An exchange is a request and its responses, all with one `id`.
 * One WebSocket carries all exchanges of a tab.
 */
import type { ChangeList, ChangesRequest } from '../../diagnosis/model/changes.ts';
import type { Draft, DraftRequest, ObjectRef } from './drafts.ts';
import type { Evidence, EvidenceRequest } from '../../diagnosis/model/evidence.ts';
import type { KindInfo } from '../../diagnosis/model/kinds.ts';
import type { LogBatch, LogRequest } from './log-lines.ts';
import type { ObjectLink } from '../../diagnosis/model/object.ts';
import type { ObjectRequest, ObjectView } from './object-view.ts';
import type { ProblemList, ProblemsRequest } from './problem-list.ts';
import type { ReplicaAction, ReplicasView } from '../../diagnosis/model/replicas.ts';
import type { Rollout } from '../../diagnosis/model/rollout.ts';
import type { Found } from './search.ts';
import type { TableRequest, TableWindow } from './tables.ts';
import type { TerminalRequest } from './terminal.ts';
import type { UseRequest, UseView } from './use.ts';

export const protocolName = 'kuorum.dashboard.v1';
/**
 * The page sends its secret as a WebSocket subprotocol with one of these prefixes, because a browser cannot add headers
 * to a WebSocket.
 */
export const linkPrefix = 'link.';
export const keyPrefix = 'key.';

/** WebSocket close codes. */
export const notAdmittedCode = 4401;
export const endedCode = 4410;

/** The first message of the proxy. */
export interface Welcome {
  /** the secret with which this tab reconnects after a lost connection */
  readonly key: string;
  readonly cluster: string;
  readonly server: string;
  readonly version: string;
  readonly isReadOnly: boolean;
  /** true if Kuorum started the cluster on this machine, so that the dashboard can show its replicas */
  readonly hasReplicas: boolean;
  /** the namespace of the kubeconfig's context */
  readonly namespace: string;
}

/** Why the page cannot show the cluster's present state. */
export interface Outage {
  /** when the proxy noticed it, in RFC 3339 */
  readonly since: string;
  /** true if the server has a certificate that the dashboard's kubeconfig does not trust, so waiting does not help */
  readonly isReplaced: boolean;
  /** true if the server answers, but refuses the user's credentials */
  readonly isUnauthorized: boolean;
}

/** The page's request types. `input` opens an exchange, and the proxy responds with one or more `value`s. */
export interface Topics {
  /** null while the API server is ready */
  readonly outage: { readonly input: null; readonly value: Outage | null };
  readonly kinds: { readonly input: null; readonly value: readonly KindInfo[] };
  readonly namespaces: { readonly input: null; readonly value: readonly string[] };
  readonly problems: { readonly input: ProblemsRequest; readonly value: ProblemList };
  readonly evidence: { readonly input: EvidenceRequest; readonly value: Evidence };
  readonly object: { readonly input: ObjectRequest; readonly value: ObjectView };
  readonly logs: { readonly input: LogRequest; readonly value: LogBatch };
  readonly changes: { readonly input: ChangesRequest; readonly value: ChangeList };
  readonly rollout: { readonly input: ObjectRef; readonly value: Rollout };
  readonly replicas: { readonly input: null; readonly value: ReplicasView };
  readonly 'act-on-replica': {
    readonly input: { readonly action: ReplicaAction; readonly replica: string };
    readonly value: true;
  };
  readonly draft: { readonly input: DraftRequest; readonly value: Draft };
  readonly delete: { readonly input: ObjectLink; readonly value: true };
  readonly terminal: { readonly input: TerminalRequest; readonly value: string };
  readonly use: { readonly input: UseRequest; readonly value: UseView };
  readonly search: { readonly input: string; readonly value: readonly Found[] };
  readonly table: { readonly input: TableRequest; readonly value: TableWindow };
}

export type TopicName = keyof Topics;
export type InputOf<T extends TopicName> = Topics[T]['input'];
export type ValueOf<T extends TopicName> = Topics[T]['value'];

export type FromPage =
  | { readonly id: number; readonly open: TopicName; readonly input: unknown }
  /** replaces the input of an open exchange, for example after scrolling */
  | { readonly id: number; readonly more: unknown }
  | { readonly id: number; readonly end: true };

export interface Failure {
  /** the HTTP status code of the API server's response, or 0 if there was none */
  readonly code: number;
  readonly message: string;
}

export type FromProxy =
  | { readonly welcome: Welcome }
  | { readonly id: number; readonly value: unknown }
  | { readonly id: number; readonly error: Failure }
  | { readonly id: number; readonly end: true };
