/** Reads an EgressSelectorConfiguration (apiserver.k8s.io). Errors have Kubernetes' messages. */
import { existsSync, readFileSync } from 'node:fs';
import { isObject } from '../../base/json-object.ts';
import {
  aggregateText,
  duplicate,
  invalid,
  notSupported,
  required,
  type FieldError,
} from '../../api/meta/field-error.ts';
import { messageOf } from '../../base/message-of.ts';
import { fieldsOf, listOf, textOf, unknownFields, type Fields } from '../../api/meta/configuration-fields.ts';
import type { Shape } from '../../base/json-shape.ts';
import type { ConnectProxy, Destination, EgressSelector, ProxyTls } from './egress-selector.ts';

const kind = 'EgressSelectorConfiguration';
const versions = ['apiserver.k8s.io/v1beta1', 'apiserver.k8s.io/v1alpha1'];
const protocols = ['Direct', 'HTTPConnect', 'GRPC'];
const destinations = ['cluster', 'controlplane', 'etcd'];
/** the field path under which Kubernetes reports all validation errors */
const at = 'service.connection';

const shape: Shape = {
  apiVersion: true,
  kind: true,
  egressSelections: {
    '[]': {
      name: true,
      connection: {
        proxyProtocol: true,
        transport: {
          tcp: { url: true, tlsConfig: { caBundle: true, clientKey: true, clientCert: true, tlsServerName: true } },
          uds: { udsName: true },
        },
      },
    },
  },
};

const isSet = (value: unknown): boolean => value !== undefined && value !== null;

function fileErrors(tls: Fields, field: string, what: string, absent: string | undefined): FieldError[] {
  const path = textOf(tls[field]);
  if (path === '') return absent === undefined ? [] : [invalid(`${at}.tlsConfig.${field}`, 'nil', absent)];
  return existsSync(path) ? [] : [invalid(`${at}.tlsConfig.${field}`, path, `${what} does not exist`)];
}

function tcpErrors({ url, tlsConfig }: Fields): FieldError[] {
  const target = textOf(url);
  if (target.startsWith('http://')) {
    return isSet(tlsConfig) ? [invalid(`${at}.tlsConfig`, 'nil', 'config must not be present when using HTTP')] : [];
  }
  if (!target.startsWith('https://')) {
    return [invalid(`${at}.url`, target, 'supported connection protocols are http:// and https://')];
  }
  if (!isSet(tlsConfig)) return [required(`${at}.tlsConfig`, 'TLSConfig must be present when using HTTPS')];
  const tls = fieldsOf(tlsConfig);
  return [
    ...fileErrors(tls, 'caBundle', 'TLS config ca bundle', undefined),
    ...fileErrors(tls, 'clientCert', 'TLS client cert', 'Using TLS requires clientCert'),
    ...fileErrors(tls, 'clientKey', 'TLS client key', 'Using TLS requires requires clientKey'),
  ];
}

const udsErrors = (uds: unknown): FieldError[] =>
  textOf(fieldsOf(uds)['udsName']) === ''
    ? [invalid(`${at}.udsName`, 'nil', 'must be present for UDS connections')]
    : [];

/** Returns the TCP settings with Go's field names, as error messages show them. */
function shownTcp({ url, tlsConfig }: Fields): object {
  const { caBundle, clientKey, clientCert } = fieldsOf(tlsConfig);
  const tls = { CABundle: textOf(caBundle), ClientKey: textOf(clientKey), ClientCert: textOf(clientCert) };
  return { URL: textOf(url), TLSConfig: isSet(tlsConfig) ? tls : null };
}

function httpErrors(transport: unknown): FieldError[] {
  if (!isSet(transport)) return [required(`${at}.transport`, 'transport must be set for HTTPConnect')];
  const { tcp, uds } = fieldsOf(transport);
  if (isSet(tcp) && isSet(uds)) {
    return [invalid(`${at}.tcp`, shownTcp(fieldsOf(tcp)), 'TCP and UDS cannot both be set')];
  }
  if (isSet(tcp)) return tcpErrors(fieldsOf(tcp));
  return isSet(uds) ? udsErrors(uds) : [required(`${at}.tcp`, 'One of TCP or UDS must be set')];
}

function connectionErrors(connection: unknown): FieldError[] {
  const { proxyProtocol, transport } = fieldsOf(connection);
  switch (textOf(proxyProtocol)) {
    case 'Direct':
      return isSet(transport) ? [invalid(`${at}.transport`, 'direct', 'config must be absent for direct connect')] : [];
    case 'HTTPConnect':
      return httpErrors(transport);
    case 'GRPC':
      return [invalid(`${at}.protocol`, 'GRPC', 'Kuorum does not support gRPC proxies; use HTTPConnect')];
    default:
      return [notSupported(`${at}.protocol`, textOf(proxyProtocol), protocols)];
  }
}

/** `master` is the old name of `controlplane`. */
const destinationOf = (selection: unknown): string => {
  const name = textOf(fieldsOf(selection)['name']);
  return name === 'master' ? 'controlplane' : name.toLowerCase();
};

function nameErrors(selections: readonly unknown[]): FieldError[] {
  const names = selections.map(destinationOf);
  return names.flatMap((name, i) => {
    if (names.indexOf(name) < i) return [duplicate(`${at}[${i}]`, name)];
    return destinations.includes(name) ? [] : [notSupported(at, name, destinations)];
  });
}

const isPem = (text: string): boolean => /-----BEGIN (?:TRUSTED )?CERTIFICATE-----/.test(text);

function tlsOf({ caBundle, clientCert, clientKey, tlsServerName }: Fields): ProxyTls {
  const [ca, cert, key] = [caBundle, clientCert, clientKey].map((path) =>
    textOf(path) === '' ? undefined : readFileSync(textOf(path), 'utf8'),
  );
  if (cert === undefined || key === undefined || !isPem(cert) || !key.includes('PRIVATE KEY-----')) {
    throw new Error(`failed to read key pair ${textOf(clientCert)} & ${textOf(clientKey)}`);
  }
  if (ca !== undefined && !isPem(ca)) throw new Error('failed to append CA cert to the cert pool');
  const serverName = textOf(tlsServerName);
  return { cert, key, ...(ca !== undefined && { ca }), ...(serverName !== '' && { serverName }) };
}

/** Returns the proxy that a validated entry of `egressSelections` specifies, or 'direct'. */
function connectionOf(selection: unknown): ConnectProxy | 'direct' {
  const { proxyProtocol, transport } = fieldsOf(fieldsOf(selection)['connection']);
  if (proxyProtocol === 'Direct') return 'direct';
  const { tcp, uds } = fieldsOf(transport);
  if (isSet(uds)) return { socketPath: textOf(fieldsOf(uds)['udsName']) };
  const { url, tlsConfig } = fieldsOf(tcp);
  const { protocol, hostname, port } = new URL(textOf(url));
  const isTls = protocol === 'https:';
  return {
    host: hostname.replace(/^\[(.*)\]$/, '$1'),
    port: Number(port || (isTls ? 443 : 80)),
    ...(isTls && { tls: tlsOf(fieldsOf(tlsConfig)) }),
  };
}

/**
 * Converts a parsed EgressSelectorConfiguration to an EgressSelector. Throws an Error with the reason if the document
 * is invalid.
 */
export function readEgressConfiguration(document: unknown): EgressSelector {
  const { apiVersion, kind: found, egressSelections } = fieldsOf(document);
  if (!isObject(document) || !isSet(found)) {
    throw new Error("failed to read egress selector config: Object 'Kind' is missing");
  }
  if (found !== kind || !versions.includes(textOf(apiVersion))) {
    const what = `no kind "${textOf(found)}" is registered for version "${textOf(apiVersion)}"`;
    throw new Error(`failed to read egress selector config: ${what}`);
  }
  const unknown = unknownFields(document, shape).map((path) => `unknown field ${JSON.stringify(path)}`);
  if (unknown.length > 0) {
    throw new Error(`failed to read egress selector config: strict decoding error: ${unknown.join(', ')}`);
  }
  const selections = listOf(egressSelections);
  const errors = [
    ...selections.flatMap((each) => connectionErrors(fieldsOf(each)['connection'])),
    ...nameErrors(selections),
  ];
  if (errors.length > 0) {
    throw new Error(`failed to validate egress selector configuration: ${aggregateText(errors)}`);
  }
  const selector: Partial<Record<Destination, ConnectProxy | 'direct'>> = {};
  for (const selection of selections) {
    const name = destinationOf(selection) as Destination;
    try {
      selector[name] = connectionOf(selection);
    } catch (error) {
      const what = `failed to create dialer for egressSelection ${JSON.stringify(name)}: ${messageOf(error)}`;
      throw new Error(`failed to setup egress selector: ${what}`, { cause: error });
    }
  }
  return selector;
}
