import t from 'tap';
import { httpsProxy } from './https-proxy.ts';

void t.test('HTTPS_PROXY names a proxy for all hosts except loopback', async (t) => {
  const proxyOf = (value: string, host = 'example.com') => httpsProxy({ host, port: 443 }, { https_proxy: value });
  t.strictSame(proxyOf('proxy:3128'), { host: 'proxy', port: 3128 });
  t.strictSame(proxyOf('https://a:b%40@[::1]'), { host: '::1', port: 443, tls: {}, authorization: 'Basic YTpiQA==' });
  for (const host of ['localhost', '127.0.0.2', '::1']) t.equal(proxyOf('proxy:3128', host), undefined);
  t.throws(() => proxyOf('socks5://a:secret@proxy'), { message: /^HTTPS_PROXY must be [^@]*$/ });
});
