import { ResourceCases, type KindGroup } from '../kind-case.ts';

const configMaps = new ResourceCases('/api/v1/namespaces/{ns}/configmaps');
const secrets = new ResourceCases('/api/v1/namespaces/{ns}/secrets');
const accounts = new ResourceCases('/api/v1/namespaces/{ns}/serviceaccounts');

const base64 = (text: string): string => Buffer.from(text).toString('base64');

/** ConfigMaps, Secrets and ServiceAccounts. */
export const configGroup: KindGroup = {
  name: 'config',
  cases: [
    configMaps.create('configmap minimal', {}),
    configMaps.create('configmap with data and binaryData', { data: { a: '1' }, binaryData: { b: base64('x') } }),
    configMaps.create('configmap immutable', { data: { a: '1' }, immutable: true }),
    ...configMaps.creates(
      { data: { a: '1' } },
      {
        'configmap key with a slash': { data: { 'a/b': '1' } },
        'configmap key of dots': { data: { '..': '1' } },
        'configmap key in data and binaryData': { binaryData: { a: '' } },
        'configmap binaryData is not base64': { binaryData: { b: '*' } },
        'configmap value is a number': { data: { a: 1 } },
        'configmap immutable is a string': { immutable: 'yes' },
        'configmap name with capitals': { 'metadata.name': 'Bad' },
        'configmap label is bad': { 'metadata.labels': { 'a b': 'c d' } },
      },
    ),
    ...configMaps.puts('configmap immutable', {
      'immutable configmap: data changes': { 'data.a': '2' },
      'immutable configmap: binary data is added': { binaryData: { b: '' } },
      'immutable configmap: immutable is unset': { immutable: undefined },
      'immutable configmap: labels change': { 'metadata.labels': { a: 'b' } },
    }),
    configMaps.put('configmap becomes immutable', 'configmap minimal', { immutable: true, data: { a: 'b' } }),
    configMaps.table('configmaps as a table'),
    secrets.create('secret minimal', {}),
    secrets.create('secret of stringData', { stringData: { a: 'b' }, data: { a: base64('old'), c: base64('d') } }),
    secrets.create('secret immutable', { immutable: true, data: { a: base64('b') } }),
    ...secrets.creates(
      {},
      {
        'dockerconfigjson secret without its key': { type: 'kubernetes.io/dockerconfigjson' },
        'dockerconfigjson secret with invalid JSON': {
          type: 'kubernetes.io/dockerconfigjson',
          data: { '.dockerconfigjson': base64('{') },
        },
        'dockerconfigjson secret': {
          type: 'kubernetes.io/dockerconfigjson',
          data: { '.dockerconfigjson': base64('{}') },
        },
        'dockercfg secret without its key': { type: 'kubernetes.io/dockercfg' },
        'basic-auth secret without username and password': { type: 'kubernetes.io/basic-auth' },
        'secret of basic auth': { type: 'kubernetes.io/basic-auth', stringData: { username: 'u' } },
        'secret of ssh lacks its key': { type: 'kubernetes.io/ssh-auth' },
        'TLS secret without certificate and key': { type: 'kubernetes.io/tls' },
        'secret of TLS lacks the key': { type: 'kubernetes.io/tls', data: { 'tls.crt': base64('x') } },
        'token secret without the account annotation': { type: 'kubernetes.io/service-account-token' },
        'token secret of an unknown account': {
          type: 'kubernetes.io/service-account-token',
          'metadata.annotations': { 'kubernetes.io/service-account.name': 'nope' },
        },
        'secret of a custom type': { type: 'example.com/mine' },
        'secret data is not base64': { data: { a: '*' } },
        'secret key is bad': { data: { 'a b': '' } },
      },
    ),
    ...secrets.puts('secret immutable', {
      'immutable secret: data changes': { 'data.a': base64('c') },
      'immutable secret: immutable is set to false': { immutable: false },
      'immutable secret: type changes': { type: 'other' },
    }),
    secrets.put('secret type changes', 'secret minimal', { type: 'example.com/other' }),
    secrets.table('secrets as a table'),
    accounts.create('account minimal', {}),
    accounts.create('account with all', {
      automountServiceAccountToken: false,
      imagePullSecrets: [{ name: 'pull' }],
      secrets: [{ name: 'one' }],
    }),
    accounts.create('account with a bad name', { metadata: { name: 'a_b' } }),
    accounts.put('account changes', 'account minimal', { imagePullSecrets: [{ name: 'p' }] }),
    accounts.table('accounts as a table'),
  ],
};
