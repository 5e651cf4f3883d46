import { EventEmitter } from 'node:events';
import t from 'tap';
import type { WebSocket } from 'ws';
import type { Welcome } from '../model/messages.ts';
import type { Handler, Handlers } from './exchange.ts';
import { Tab } from './tab.ts';

void t.test('a malformed message closes its tab instead of crashing the dashboard', (t) => {
  const table: Handler<'table'> = (_, { onMore }) => new Promise(() => onMore(({ kind }) => void kind));
  for (const text of ['{', 'null', '{"id":1,"more":null}']) {
    const codes: number[] = [];
    const socket = Object.assign(new EventEmitter(), { OPEN: 1, close: (code: number) => codes.push(code) });
    void new Tab(socket as unknown as WebSocket, { table } as Handlers, {} as Welcome);
    for (const each of ['{"id":1,"open":"table"}', text]) socket.emit('message', Buffer.from(each), false);
    t.strictSame(codes, [1003], text);
  }
  t.end();
});
