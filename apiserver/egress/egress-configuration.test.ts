import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { parse } from 'yaml';
import { TestCa } from '../../testing/certificates.ts';
import { readEgressConfiguration } from './egress-configuration.ts';
import type { ConnectProxy, EgressSelector } from './egress-selector.ts';
import { startConnectProxy } from './testing/connect-proxy.ts';
import { openTunnel } from './tunnel.ts';

const read = (selections: string, version = 'v1beta1'): EgressSelector =>
  readEgressConfiguration(
    parse(
      `{apiVersion: apiserver.k8s.io/${version}, kind: EgressSelectorConfiguration, egressSelections: ${selections}}`,
    ),
  );
const one = (connection: string, name = 'cluster'): string => `[{name: ${name}, connection: ${connection}}]`;
const http = (transport: string): string => one(`{proxyProtocol: HTTPConnect, transport: ${transport}}`);

void t.test('readEgressConfiguration returns a proxy for each destination', (t) => {
  t.strictSame(read(http('{uds: {udsName: /run/c.sock}}')), { cluster: { socketPath: '/run/c.sock' } });
  t.strictSame(read(http("{tcp: {url: 'http://127.0.0.1:8131'}}")), { cluster: { host: '127.0.0.1', port: 8131 } });
  t.strictSame(read(http("{tcp: {url: 'http://[::1]'}}")), { cluster: { host: '::1', port: 80 } });
  t.strictSame(read(one('{proxyProtocol: Direct}', 'master')), { controlplane: 'direct' });
  t.strictSame(read(one('{proxyProtocol: Direct}', 'Etcd'), 'v1alpha1'), { etcd: 'direct' });
  t.strictSame(
    readEgressConfiguration({ apiVersion: 'apiserver.k8s.io/v1beta1', kind: 'EgressSelectorConfiguration' }),
    {},
  );
  t.end();
});

/** The messages are those of kube-apiserver 1.34. */
const refusals: Readonly<Record<string, [selections: string, message: string]>> = {
  'an unknown field': [
    '[{name: cluster, foo: 1, connection: {proxyProtocol: Direct}}]',
    'failed to read egress selector config: strict decoding error: unknown field "egressSelections[0].foo"',
  ],
  'an unknown protocol': [
    one('{proxyProtocol: Foo}'),
    'service.connection.protocol: Unsupported value: "Foo": supported values: "Direct", "HTTPConnect", "GRPC"',
  ],
  'a proxy that speaks gRPC': [
    one('{proxyProtocol: GRPC, transport: {uds: {udsName: /x}}}'),
    'service.connection.protocol: Invalid value: "GRPC": Kuorum does not support gRPC proxies; use HTTPConnect',
  ],
  'two transports': [
    http("{tcp: {url: 'http://127.0.0.1:1'}, uds: {udsName: /x}}"),
    'service.connection.tcp: Invalid value: {"URL":"http://127.0.0.1:1","TLSConfig":null}: TCP and UDS cannot both be set',
  ],
  'no transport': [
    one('{proxyProtocol: HTTPConnect}'),
    'service.connection.transport: Required value: transport must be set for HTTPConnect',
  ],
  'an empty transport': [http('{}'), 'service.connection.tcp: Required value: One of TCP or UDS must be set'],
  'a socket without a path': [
    http('{uds: {}}'),
    'service.connection.udsName: Invalid value: "nil": must be present for UDS connections',
  ],
  'a transport for a direct connection': [
    one('{proxyProtocol: Direct, transport: {}}'),
    'service.connection.transport: Invalid value: "direct": config must be absent for direct connect',
  ],
  'another scheme': [
    http("{tcp: {url: 'ftp://127.0.0.1:1'}}"),
    'service.connection.url: Invalid value: "ftp://127.0.0.1:1": supported connection protocols are http:// and https://',
  ],
  'HTTPS without TLS settings': [
    http("{tcp: {url: 'https://127.0.0.1:1'}}"),
    'service.connection.tlsConfig: Required value: TLSConfig must be present when using HTTPS',
  ],
  'HTTPS without certificate files': [
    http("{tcp: {url: 'https://127.0.0.1:1', tlsConfig: {caBundle: /nope}}}"),
    '[service.connection.tlsConfig.caBundle: Invalid value: "/nope": TLS config ca bundle does not exist, ' +
      'service.connection.tlsConfig.clientCert: Invalid value: "nil": Using TLS requires clientCert, ' +
      'service.connection.tlsConfig.clientKey: Invalid value: "nil": Using TLS requires requires clientKey]',
  ],
  'the same destination twice': [
    '[{name: etcd, connection: {proxyProtocol: Direct}}, {name: Etcd, connection: {proxyProtocol: Direct}}]',
    'service.connection[1]: Duplicate value: "etcd"',
  ],
  'an unknown destination': [
    one('{proxyProtocol: Direct}', 'nodes'),
    'service.connection: Unsupported value: "nodes": supported values: "cluster", "controlplane", "etcd"',
  ],
};

void t.test('readEgressConfiguration refuses invalid configurations with Kubernetes’ messages', (t) => {
  for (const [name, [selections, message]] of Object.entries(refusals)) {
    const prefix = message.startsWith('failed') ? '' : 'failed to validate egress selector configuration: ';
    t.throws(() => read(selections), { message: `${prefix}${message}` }, name);
  }
  t.throws(() => readEgressConfiguration(null), /Object 'Kind' is missing/, 'an empty file');
  t.throws(
    () => read('[]', 'v2'),
    /no kind "EgressSelectorConfiguration" is registered for version/,
    'another version',
  );
  t.end();
});

void t.test('readEgressConfiguration reads the certificates for a proxy', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-egress-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  const ca = await TestCa.make();
  const pair = await ca.issue('CN=kube-apiserver');
  const files = { ca: ca.cert, cert: pair.cert, key: pair.key };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  const tls = (caBundle: string, clientCert: string): string =>
    `{caBundle: ${folder}/${caBundle}, clientCert: ${folder}/${clientCert}, clientKey: ${folder}/key}`;
  const proxy = (caBundle: string, clientCert: string): string =>
    http(`{tcp: {url: 'https://proxy:8131', tlsConfig: ${tls(caBundle, clientCert)}}}`);
  t.strictSame(read(proxy('ca', 'cert')), { cluster: { host: 'proxy', port: 8131, tls: files } });
  t.throws(() => read(proxy('key', 'cert')), /egressSelection "cluster": failed to append CA cert to the cert pool/);
  t.throws(() => read(proxy('ca', 'key')), /failed to read key pair .*\/key & .*\/key/);
});

void t.test('a proxy’s certificate is checked against tlsServerName or its host, not the target', async (t) => {
  const ca = await TestCa.make();
  const { cert, key } = await ca.issue('CN=proxy', { names: ['proxy.test'] });
  const tls = { ca: ca.cert, cert, key };
  const folder = t.testdir(tls);
  const proxy = await startConnectProxy({ tls });
  t.teardown(() => proxy.stop());
  const dial = async (more: string): Promise<unknown> => {
    const files = `caBundle: ${folder}/ca, clientCert: ${folder}/cert, clientKey: ${folder}/key`;
    const { cluster } = read(http(`{tcp: {url: 'https://127.0.0.1:${proxy.port}', tlsConfig: {${files}, ${more}}}}`));
    return openTunnel(cluster as ConnectProxy, { host: 'hook.test', port: 443 });
  };
  await t.rejects(dial(''), /no such route/);
  await t.rejects(dial('tlsServerName: proxy.test'), /no such route/);
  await t.rejects(dial('tlsServerName: other.test'), /other\.test.* altnames/);
});
