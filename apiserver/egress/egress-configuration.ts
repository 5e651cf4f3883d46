/** Reads an EgressSelectorConfiguration (apiserver.k8s.io). Errors have Kubernetes' messages where it has one. */
import { existsSync, readFileSync } from 'node:fs';
import {
  aggregateText,
  duplicate,
  invalid,
  notSupported,
  required,
  type FieldError,
} from '../../api/meta/field-error.ts';
import { messageOf } from '../../base/message-of.ts';
import { egressShape, unknownFields } from '../../api/meta/configuration-shapes.ts';
import { expectKind } from '../../api/codec/expect-kind.ts';
import { decodeShape, type Decoded } from '../../base/json-shape.ts';
import { addressOf } from '../../base/net/host-port.ts';
import { withErrorPrefix } from '../../base/with-error-prefix.ts';
import type { ConnectProxy, Destination, EgressSelector, ProxyTls } from './egress-selector.ts';

const kind = 'EgressSelectorConfiguration';
const versions = ['apiserver.k8s.io/v1beta1', 'apiserver.k8s.io/v1alpha1'];
const protocols = ['Direct', 'HTTPConnect', 'GRPC'];
const destinations = ['cluster', 'controlplane', 'etcd'];
/** the field path under which Kubernetes reports all validation errors */
const at = 'service.connection';

type Selection = Decoded<(typeof egressShape.egressSelections)['[]']>;
type Transport = Decoded<(typeof egressShape.egressSelections)['[]']['connection']['transport']>;
type Tcp = NonNullable<Transport['tcp']>;
type Tls = NonNullable<Tcp['tlsConfig']>;

function fileErrors(tls: Tls, field: keyof Tls, what: string, absent: string | undefined): FieldError[] {
  const path = tls[field] ?? '';
  if (path === '') return absent === undefined ? [] : [invalid(`${at}.tlsConfig.${field}`, 'nil', absent)];
  return existsSync(path) ? [] : [invalid(`${at}.tlsConfig.${field}`, path, `${what} does not exist`)];
}

function tcpErrors({ url: target = '', tlsConfig: tls }: Tcp): FieldError[] {
  if (target.startsWith('http://')) {
    return tls ? [invalid(`${at}.tlsConfig`, 'nil', 'config must not be present when using HTTP')] : [];
  }
  if (!target.startsWith('https://')) {
    return [invalid(`${at}.url`, target, 'supported connection protocols are http:// and https://')];
  }
  if (!tls) return [required(`${at}.tlsConfig`, 'TLSConfig must be present when using HTTPS')];
  return [
    ...fileErrors(tls, 'caBundle', 'TLS config ca bundle', undefined),
    ...fileErrors(tls, 'clientCert', 'TLS client cert', 'Using TLS requires clientCert'),
    ...fileErrors(tls, 'clientKey', 'TLS client key', 'Using TLS requires requires clientKey'),
  ];
}

/** Returns the TCP settings with Go's field names, as error messages show them. */
function shownTcp({ url = '', tlsConfig }: Tcp): object {
  const { caBundle = '', clientKey = '', clientCert = '' } = tlsConfig ?? {};
  const tls = { CABundle: caBundle, ClientKey: clientKey, ClientCert: clientCert };
  return { URL: url, TLSConfig: tlsConfig ? tls : null };
}

function httpErrors(transport: Transport | undefined): FieldError[] {
  if (!transport) return [required(`${at}.transport`, 'transport must be set for HTTPConnect')];
  const { tcp, uds } = transport;
  if (tcp && uds) return [invalid(`${at}.tcp`, shownTcp(tcp), 'TCP and UDS cannot both be set')];
  if (tcp) return tcpErrors(tcp);
  if (!uds) return [required(`${at}.tcp`, 'One of TCP or UDS must be set')];
  return uds.udsName ? [] : [invalid(`${at}.udsName`, 'nil', 'must be present for UDS connections')];
}

function connectionErrors({ connection = {} }: Selection): FieldError[] {
  const { proxyProtocol = '', transport } = connection;
  switch (proxyProtocol) {
    case 'Direct':
      return transport ? [invalid(`${at}.transport`, 'direct', 'config must be absent for direct connect')] : [];
    case 'HTTPConnect':
      return httpErrors(transport);
    case 'GRPC':
      return [invalid(`${at}.protocol`, 'GRPC', 'Kuorum does not support gRPC proxies; use HTTPConnect')];
    default:
      return [notSupported(`${at}.protocol`, proxyProtocol, protocols)];
  }
}

/** `master` is the old name of `controlplane`. */
const destinationOf = ({ name = '' }: Selection): string => (name === 'master' ? 'controlplane' : name.toLowerCase());

function nameErrors(selections: readonly Selection[]): FieldError[] {
  const names = selections.map(destinationOf);
  return names.flatMap((name, i) => {
    if (names.indexOf(name) < i) return [duplicate(`${at}[${i}]`, name)];
    return destinations.includes(name) ? [] : [notSupported(at, name, destinations)];
  });
}

const isPem = (text: string): boolean => /-----BEGIN (?:TRUSTED )?CERTIFICATE-----/.test(text);

function tlsOf({ caBundle, clientCert, clientKey, tlsServerName: serverName }: Tls): ProxyTls {
  const [ca, cert, key] = [caBundle, clientCert, clientKey].map((path) =>
    path ? readFileSync(path, 'utf8') : undefined,
  );
  if (cert === undefined || key === undefined || !isPem(cert) || !key.includes('PRIVATE KEY-----')) {
    throw new Error(`failed to read key pair ${clientCert} & ${clientKey}`);
  }
  if (ca !== undefined && !isPem(ca)) throw new Error('failed to append CA cert to the cert pool');
  return { cert, key, ...(ca !== undefined && { ca }), ...(serverName && { serverName }) };
}

/** Returns the proxy that a validated entry of `egressSelections` specifies, or 'direct'. */
function connectionOf({ connection = {} }: Selection): ConnectProxy | 'direct' {
  if (connection.proxyProtocol === 'Direct') return 'direct';
  const { tcp = {}, uds } = connection.transport ?? {};
  if (uds?.udsName) return { socketPath: uds.udsName };
  const { url = '', tlsConfig = {} } = tcp;
  return { ...addressOf(url), ...(url.startsWith('https:') && { tls: tlsOf(tlsConfig) }) };
}

function selectionsIn(document: unknown): readonly Selection[] {
  const { apiVersion = '', kind: found, egressSelections = [] } = decodeShape(document, egressShape);
  if (found === undefined) throw new Error("Object 'Kind' is missing");
  expectKind({ apiVersion, kind: found }, kind, versions);
  const unknown = unknownFields(document, egressShape).map((path) => `unknown field ${JSON.stringify(path)}`);
  if (unknown.length > 0) throw new Error(`strict decoding error: ${unknown.join(', ')}`);
  return egressSelections;
}

/**
 * Converts a parsed EgressSelectorConfiguration to an EgressSelector. Throws an Error with the reason if the document
 * is invalid.
 */
export function readEgressConfiguration(document: unknown): EgressSelector {
  const selections = withErrorPrefix('failed to read egress selector config', () => selectionsIn(document));
  const errors = [...selections.flatMap(connectionErrors), ...nameErrors(selections)];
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
