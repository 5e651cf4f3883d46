import t from 'tap';
import { proxyPath, rewrittenLocation } from './proxy-request.ts';
import { isPodAddress, splitName } from './proxy-target.ts';

void t.test('splitName reads names with a port and a scheme', async (t) => {
  t.strictSame(splitName('web'), { scheme: 'http', name: 'web', port: '' });
  t.strictSame(splitName('web:metrics'), { scheme: 'http', name: 'web', port: 'metrics' });
  t.strictSame(splitName('https:web:443'), { scheme: 'https', name: 'web', port: '443' });
  t.strictSame(splitName('https:web:'), { scheme: 'https', name: 'web', port: '' });
  for (const bad of ['', ':80', 'ftp:web:21', 'a:b:c:d']) t.equal(splitName(bad), undefined, bad);
});

void t.test('proxyPath splits the path after /proxy, and cleans the rest as kube-apiserver does', async (t) => {
  const pod = '/api/v1/namespaces/x/pods/web/proxy';
  t.strictSame(proxyPath(pod, true), { prefix: pod, rest: '' });
  t.strictSame(proxyPath(`${pod}/`, true), { prefix: pod, rest: '/' });
  const cases: Readonly<Record<string, string>> = {
    '/a/proxy/': '/a/proxy/',
    '/stats%2Fsummary': '/stats/summary', // the official Python client escapes slashes
    '//metrics': '/metrics', // kr8s and pykube put a slash before their caller's path
    '//': '/',
    '/%2Fa%2F': '/a/',
    '/a//b/./c/../d': '/a/b/d',
    '/..%2F..%2Fa': '/a',
    '/%61%3Fb%23c%20%252F%5C%C3%A4': '/a%3Fb%23c%20%252F%5C%C3%A4',
  };
  for (const [asked, rest] of Object.entries(cases)) {
    t.strictSame(proxyPath(`${pod}${asked}`, true), { prefix: pod, rest }, asked);
  }
  t.strictSame(proxyPath('/api/v1/nodes/n/proxy/pods', false), { prefix: '/api/v1/nodes/n/proxy', rest: '/pods' });
});

void t.test('proxyPath splits the decoded path, which is the one that was authorized', async (t) => {
  const prefix = '/api/v1/namespaces/x/pods/web:80/proxy';
  for (const path of [
    '/api/v1/namespaces/x/pods/web:80/proxy%2Fa/b',
    '/api/v1/namespaces/x/pods/web%3A80%2Fproxy/a/b',
    '//api/v1/namespaces/x/pods/web:80/proxy/a/b',
  ]) {
    t.strictSame(proxyPath(path, true), { prefix, rest: '/a/b' }, path);
  }
});

void t.test('rewrittenLocation keeps the backend’s redirects inside the proxy', async (t) => {
  const rewrite = (location: string): string => rewrittenLocation(location, '10.0.0.1:80', 'api:6443', '/p/proxy');
  t.equal(rewrite('/login?a=b'), '/p/proxy/login?a=b');
  t.equal(rewrite('http://10.0.0.1:80/login'), '/p/proxy/login');
  t.equal(rewrite('/p/proxy/login'), '/p/proxy/login');
  t.equal(rewrite('next'), 'next', 'relative');
  t.equal(rewrite('https://elsewhere/login'), 'https://elsewhere/login');
});

void t.test('isPodAddress is false for addresses that no pod can have', async (t) => {
  const never = ['127.0.0.1', '169.254.169.254', '224.0.0.1', '0.0.0.0', '::1', 'fe80::1', 'localhost', ''];
  const otherwiseWritten = [
    '0:0:0:0:0:0:0:1',
    '0::1',
    '::127.0.0.1',
    '::ffff:7f00:1',
    '0:0::ffff:127.0.0.1',
    'FE80::1%lo',
  ];
  for (const address of [...never, ...otherwiseWritten]) t.notOk(isPodAddress(address), address);
  for (const address of ['10.244.1.2', '192.168.0.1', 'fd00::1']) t.ok(isPodAddress(address), address);
});
