/** The tab's WebSocket to the proxy. It multiplexes all exchanges. An exchange is one request and its responses. */
import { signal } from '@preact/signals';
import { endedCode, keyPrefix, linkPrefix, notAdmittedCode, protocolName } from '../model/messages.ts';
import type { Failure, FromPage, FromProxy, InputOf, TopicName, ValueOf, Welcome } from '../model/messages.ts';
import { readRoute } from './route.ts';
import { keepForReload, keyOfOtherTab, keyFromReload, shareKey } from './tab-key.ts';

export type ConnectionState = 'connecting' | 'open' | 'lost' | 'ended' | 'refused';

export const connection = signal<ConnectionState>('connecting');
export const welcome = signal<Welcome | undefined>(undefined);

interface Exchange {
  readonly topic: TopicName;
  input: unknown;
  readonly receive: (value: unknown) => void;
  readonly fail: (failure: Failure) => void;
  readonly finish: () => void;
}

const retryMs = 1000;
const changingTopics: ReadonlySet<TopicName> = new Set(['draft', 'delete', 'act-on-replica']);
const exchanges = new Map<number, Exchange>();
let socket: WebSocket | undefined;
let lastId = 0;
let key = '';
/** true once the proxy has accepted this connection's credential */
let isAdmitted = false;

function send(message: FromPage): void {
  if (socket?.readyState === WebSocket.OPEN && isAdmitted) socket.send(JSON.stringify(message));
}

function receive(message: FromProxy): void {
  if ('welcome' in message) {
    ({ key } = message.welcome);
    welcome.value = message.welcome;
    connection.value = 'open';
    isAdmitted = true;
    for (const [id, { topic, input }] of exchanges) send({ id, open: topic, input });
    return;
  }
  const exchange = exchanges.get(message.id);
  if (exchange === undefined) return;
  if ('value' in message) {
    exchange.receive(message.value);
    return;
  }
  exchanges.delete(message.id);
  if ('error' in message) exchange.fail(message.error);
  else exchange.finish();
}

/** Fails the write requests that have no answer yet, so that a later connection does not send them. */
function failChanges(message: string): void {
  for (const [id, { topic }] of exchanges) if (changingTopics.has(topic)) receive({ id, error: { code: 0, message } });
}

function connect(secret: string): void {
  socket = new WebSocket(`ws://${location.host}/`, [protocolName, secret]);
  socket.addEventListener('message', ({ data }) => receive(JSON.parse(String(data)) as FromProxy));
  socket.addEventListener('close', ({ code }) => {
    failChanges('The connection was lost, so the change may or may not have happened');
    isAdmitted = false;
    if (code === endedCode || code === notAdmittedCode) {
      // the session is over, so forget the key and the open exchanges
      key = '';
      exchanges.clear();
      connection.value = code === endedCode ? 'ended' : 'refused';
      return;
    }
    connection.value = 'lost';
    setTimeout(() => connect(key === '' ? secret : `${keyPrefix}${key}`), retryMs);
  });
}

/**
 * Connects with the first credential available: the secret in the login URL, the session key that this tab saved before
 * a reload, or the session key of another tab.
 */
export async function begin(): Promise<void> {
  keepForReload(() => key);
  shareKey(() => key);
  const secret = location.hash.slice(1);
  if (secret.startsWith(linkPrefix)) {
    history.replaceState(null, '', '#/');
    readRoute();
    connect(secret);
  } else {
    key = keyFromReload() ?? (await keyOfOtherTab()) ?? '';
    if (key === '') connection.value = 'refused';
    else connect(`${keyPrefix}${key}`);
  }
}

export interface Subscription<T extends TopicName> {
  more(input: InputOf<T>): void;
  end(): void;
}

/** Opens an exchange. After a lost connection, the exchange reopens automatically, unless it is a write request. */
export function subscribe<T extends TopicName>(
  topic: T,
  input: InputOf<T>,
  receiveValue: (value: ValueOf<T>) => void,
  fail: (failure: Failure) => void = () => {},
  finish: () => void = () => {},
): Subscription<T> {
  const id = ++lastId;
  const exchange: Exchange = { topic, input, receive: receiveValue as (value: unknown) => void, fail, finish };
  exchanges.set(id, exchange);
  if (isAdmitted) send({ id, open: topic, input });
  else failChanges('The dashboard does not answer, so nothing was changed');
  return {
    more: (next) => {
      exchange.input = next;
      if (exchanges.has(id)) send({ id, more: next });
    },
    end: () => {
      if (exchanges.delete(id)) send({ id, end: true });
    },
  };
}

/** Sends a request and resolves with the first response. Rejects with the failure's message and code. */
export function ask<T extends TopicName>(topic: T, input: InputOf<T>): Promise<ValueOf<T>> {
  return new Promise((resolve, reject) => {
    const subscription = subscribe(
      topic,
      input,
      (value) => {
        subscription.end();
        resolve(value);
      },
      (failure) => reject(Object.assign(new Error(), failure)),
    );
  });
}
