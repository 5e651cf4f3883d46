import t from 'tap';
import { addressOf } from './host-port.ts';

void t.test('addressOf removes brackets, and fills in the default ports', async (t) => {
  t.strictSame(addressOf('http://[fd00::5]:2380'), { host: 'fd00::5', port: 2380 });
  t.strictSame(addressOf('http://db1:80'), { host: 'db1', port: 80 });
  t.strictSame(addressOf('https://10.0.0.1'), { host: '10.0.0.1', port: 443 });
});
