import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { hostname } from 'node:os';
import { withErrorPrefix } from '../../base/with-error-prefix.ts';
import { readYamlFile } from '../../api/codec/yaml.ts';
import { isObject } from '../../base/json-object.ts';
import { hostPort } from '../../base/net/host-port.ts';
import { yamlText } from '../../base/text/yaml-text.ts';
import { UserError } from '../../base/user-error.ts';
import type { ProxyMode } from '../../node/proxy/choose-backend.ts';
import { type FlagValues, checkRanges } from '../flags/flags.ts';

const healthPort = 10_256;
const metricsPort = 10_249;

/** Adds the default port to a bare IP address, as kube-proxy does. */
const withPort = (address: string, port: number): string => (isIP(address) === 0 ? address : hostPort(address, port));

export interface ProxySettings {
  readonly kubeconfig: string;
  readonly nodeName: string;
  readonly podCidrs: readonly string[];
  readonly nodePortAddresses: readonly string[];
  /** undefined selects nftables if it is installed, else iptables */
  readonly mode: ProxyMode | undefined;
  readonly masqueradesAll: boolean;
  /** such as `0.0.0.0:10256`, or '' for none */
  readonly healthAddress: string;
  /** such as `127.0.0.1:10249`, or '' for none */
  readonly metricsAddress: string;
  /** fields of the configuration file that have no effect here, and flags that the file overrides */
  readonly ignored: readonly string[];
}

const apiVersion = 'kubeproxy.config.k8s.io/v1alpha1';
const kind = 'KubeProxyConfiguration';
const used: ReadonlySet<string> = new Set([
  'apiVersion',
  'kind',
  'clientConnection',
  'clusterCIDR',
  'healthzBindAddress',
  'hostnameOverride',
  'iptables',
  'metricsBindAddress',
  'mode',
  'nftables',
  'nodePortAddresses',
]);

const overriddenFlags = [
  'kubeconfig',
  'cluster-cidr',
  'nodeport-addresses',
  'proxy-mode',
  'masquerade-all',
  'healthz-bind-address',
  'metrics-bind-address',
];

const textOf = (value: unknown): string => (typeof value === 'string' ? value : '');

/** True for a field without a value. kubeadm writes all fields, most of them empty. */
const isEmpty = (value: unknown): boolean =>
  isObject(value)
    ? Object.values(value).every(isEmpty)
    : Array.isArray(value)
      ? value.length === 0
      : [null, undefined, '', 0, false, '0s'].includes(value as string);

function modeOf(name: string, mode: string): ProxyMode | undefined {
  if (mode === '') return undefined;
  if (mode === 'nftables' || mode === 'iptables') return mode;
  throw new UserError(`${name} must be nftables or iptables, not "${mode}"`);
}

function ignoredIn(config: Readonly<Record<string, unknown>>, mode: ProxyMode | undefined): string[] {
  return Object.entries(config).flatMap(([field, value]) => {
    if (!used.has(field)) return isEmpty(value) ? [] : [field];
    if (!isObject(value)) return [];
    const usedBelow = ['clientConnection.kubeconfig', `${mode ?? field}.masqueradeAll`];
    const given = Object.keys(value).filter((key) => !isEmpty(value[key]));
    return given.map((key) => `${field}.${key}`).filter((name) => !usedBelow.includes(name));
  });
}

function fromFile(path: string, nodeName: string): ProxySettings {
  const config = withErrorPrefix(`--config ${path}`, () => readYamlFile(yamlText(readFileSync(path))));
  if (!isObject(config) || config['kind'] !== kind || config['apiVersion'] !== apiVersion) {
    throw new UserError(`--config ${path}: a ${kind} of ${apiVersion} is expected`);
  }
  const { clientConnection, clusterCIDR, hostnameOverride, nodePortAddresses } = config;
  const mode = modeOf(`${path}: mode`, textOf(config['mode']));
  // the default mode is nftables here, but iptables in kube-proxy, so without a mode both sections count
  const sections = mode === undefined ? [config['nftables'], config['iptables']] : [config[mode]];
  const kubeconfig = isObject(clientConnection) ? textOf(clientConnection['kubeconfig']) : '';
  if (kubeconfig === '') throw new UserError(`${path}: clientConnection.kubeconfig is missing`);
  const podCidrs = textOf(clusterCIDR).split(',').filter(Boolean);
  const addresses = Array.isArray(nodePortAddresses) ? nodePortAddresses.map(textOf) : [];
  return {
    kubeconfig,
    nodeName: textOf(hostnameOverride).toLowerCase() || nodeName,
    podCidrs: checkRanges(`${path}: clusterCIDR`, podCidrs),
    nodePortAddresses: checkRanges(`${path}: nodePortAddresses`, addresses),
    mode,
    masqueradesAll: sections.some((section) => isObject(section) && section['masqueradeAll'] === true),
    healthAddress: withPort(textOf(config['healthzBindAddress']) || '0.0.0.0', healthPort),
    metricsAddress: withPort(textOf(config['metricsBindAddress']) || '127.0.0.1', metricsPort),
    ignored: ignoredIn(config, mode),
  };
}

/** Reads the settings. As in kube-proxy, the file in --config overrides all flags except --hostname-override. */
export function proxySettings(values: FlagValues): ProxySettings {
  const own = values.optional('hostname-override');
  const nodeName = (own ?? hostname()).toLowerCase();
  const file = values.optional('config');
  if (file !== undefined) {
    const settings = fromFile(file, nodeName);
    const overridden = overriddenFlags.filter((name) => values.isGiven(name)).map((name) => `--${name}`);
    return { ...settings, ...(own !== undefined && { nodeName }), ignored: [...settings.ignored, ...overridden] };
  }
  const kubeconfig = values.optional('kubeconfig');
  if (kubeconfig === undefined) throw new UserError('--kubeconfig or --config is required');
  return {
    kubeconfig,
    nodeName,
    podCidrs: checkRanges('--cluster-cidr', values.list('cluster-cidr')),
    nodePortAddresses: checkRanges('--nodeport-addresses', values.list('nodeport-addresses')),
    mode: modeOf('--proxy-mode', values.text('proxy-mode')),
    masqueradesAll: values.boolean('masquerade-all'),
    healthAddress: withPort(values.text('healthz-bind-address'), healthPort),
    metricsAddress: withPort(values.text('metrics-bind-address'), metricsPort),
    ignored: [],
  };
}
