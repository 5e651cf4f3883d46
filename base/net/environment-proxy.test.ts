import t from 'tap';
import { environmentProxy } from './environment-proxy.ts';

const proxy = 'http://proxy.test:3128';

void t.test('environmentProxy reads NO_PROXY as Go does', async (t) => {
  const cases: [noProxy: string, direct: string[], proxied: string[]][] = [
    ['', ['localhost', '127.1.2.3:6443', '[::1]'], ['api.test', '0.0.0.0', '[::2]']],
    ['other.test, *', ['api.test', '10.0.0.1'], []],
    ['Example.test', ['example.test', 'a.b.example.test:1'], ['badexample.test']],
    ['.example.test,*.more.test', ['a.example.test', 'a.more.test'], ['example.test', 'more.test']],
    [
      'a.test:443,10.0.0.1:6443,[fd00::1]:6443',
      ['a.test', '10.0.0.1:6443', '[fd00::1]:6443'],
      ['a.test:1', '10.0.0.1'],
    ],
    ['10.0.0.0/8,fd00::/64,fd01::1', ['10.9.9.9', '[fd00::5]', '[fd01::1]:1'], ['11.0.0.1', '[fd01::2]']],
    ['10.0.0.0/99,10.0.0.0/,:443,0.1,,', [], ['10.0.0.1', 'api.test']],
  ];
  for (const [NO_PROXY, direct, proxied] of cases) {
    const hasProxy = (host: string) => environmentProxy(new URL(`https://${host}`), { HTTPS_PROXY: proxy, NO_PROXY });
    t.strictSame([...direct, ...proxied].filter(hasProxy), proxied, NO_PROXY);
  }
});

void t.test('environmentProxy chooses the variable by the scheme, the upper-case one first', async (t) => {
  const secure = new URL('https://api.test');
  t.equal(environmentProxy(secure, { HTTPS_PROXY: proxy, https_proxy: 'other:1' }), proxy);
  t.equal(environmentProxy(secure, { HTTPS_PROXY: '', https_proxy: 'proxy.test:3128' }), proxy);
  t.equal(environmentProxy(secure, { HTTPS_PROXY: 'socks5h://p:1' }), 'socks5://p:1');
  t.equal(environmentProxy(secure, { HTTPS_PROXY: 'me:5%x%40@p:1' }), 'http://me:5%25x%40@p:1');
  t.equal(environmentProxy(secure, { HTTP_PROXY: proxy }), undefined);
  t.equal(environmentProxy(secure, { HTTPS_PROXY: proxy, no_proxy: 'api.test' }), undefined);
  t.equal(environmentProxy(new URL('http://api.test'), { http_proxy: proxy }), proxy);
  t.throws(() => environmentProxy(secure, { https_proxy: 'ftp://me:secret@p' }), {
    message: /^https_proxy must be [^@]* or socks5h:\/\/$/,
  });
});
