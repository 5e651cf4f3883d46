import { EventEmitter, once } from 'node:events';
import { Duplex } from 'node:stream';
import t from 'tap';
import { ExecTranslator } from './exec-translator.ts';

void t.test('an exec fails if the connection to the node ends before the status', async (t) => {
  for (const end of [(node: Duplex) => node.push(null), (node: Duplex) => node.destroy()]) {
    const events = new EventEmitter();
    const send = (data: Buffer) => data.length > 1 && events.emit('sent', data.subarray(1).toString());
    const client = Object.assign(events, { protocol: 'v5.channel.k8s.io', readyState: 1, OPEN: 1, send, close() {} });
    const node = new Duplex({ read() {}, write: (_chunk, _encoding, done) => done(), allowHalfOpen: false });
    new ExecTranslator(client as never, node, Buffer.alloc(0), { stdout: true } as never).start();
    end(node);
    const [status] = (await once(events, 'sent')) as [string];
    t.hasStrict(JSON.parse(status), { status: 'Failure' });
    events.emit('close');
  }
});
