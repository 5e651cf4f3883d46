import { hostname } from 'node:os';
import { join } from 'node:path';
import { isLabelValue, isQualifiedName } from '../../api/meta/names.ts';
import { familyItems } from '../../base/net/ip-block.ts';
import type { Log } from '../../base/log.ts';
import type { KubeClient } from '../../client/types.ts';
import type { KubeletSettings } from '../../node/kubelet/configuration/fields.ts';
import { startKubelet, type KubeletOptions } from '../../node/kubelet/kubelet.ts';
import type { KubeletServerSettings } from '../../node/kubelet/server/kubelet-request.ts';
import { UserError, throwUserError } from '../../base/user-error.ts';
import type { FlagValues } from '../flags/flags.ts';
import { kubeletClient, servingCertificate } from './kubelet-identity.ts';
import { kubeletSettings } from './kubelet-settings.ts';
import { readPem, readPemOf } from '../flags/read-pem.ts';
import { componentLog } from '../log-format.ts';
import { exitOnUncaughtError, runUntilSignal, type Part } from '../../cluster/process.ts';

/** Parses --container-runtime-endpoint: `embedded`, `oci`, or a socket path with or without `unix://`. */
function runtimeEndpoint(text: string): KubeletOptions['runtimeEndpoint'] {
  if (text === 'embedded' || text === 'oci') return text;
  if (text.startsWith('unix:///')) return text as `unix://${string}`;
  if (text.startsWith('/')) return `unix://${text}`;
  throw new UserError(`--container-runtime-endpoint must be embedded, oci or unix:///path, not "${text}"`);
}

function waitsForCloud(values: FlagValues): boolean {
  const provider = values.optional('cloud-provider') ?? '';
  if (provider === '' || provider === 'external') return provider === 'external';
  throw new UserError(`--cloud-provider must be external or empty, not ${JSON.stringify(provider)}`);
}

/** Parses an item of --node-labels. As in the kubelet, a key alone has an empty value. */
export function labelFrom(item: string): [string, string] {
  const [key = '', ...rest] = item.split('=').map((part) => part.trim());
  const value = rest.join('=');
  const [problem] = [...isQualifiedName(key), ...isLabelValue(value)];
  if (problem !== undefined) throw new UserError(`--node-labels: "${item}" is invalid: ${problem}`);
  return [key, value];
}

const selfSignedYears = 1;

interface ServerParts {
  readonly server: KubeletServerSettings;
  readonly parts: readonly Part[];
}

async function serverFrom(
  values: FlagValues,
  settings: KubeletSettings,
  nodeName: string,
  client: KubeClient,
  log: Log,
): Promise<ServerParts> {
  const { address, port, tlsCertFile: cert, tlsPrivateKeyFile: key, serverTLSBootstrap } = settings;
  if ((cert === '') !== (key === '')) {
    throw new UserError('--tls-cert-file and --tls-private-key-file must be used together');
  }
  const hosts = [nodeName, ...familyItems(values.text('node-ip')), address];
  const own = async (): Promise<{ cert: string; key: string }> => {
    const { selfSigned } = await import('../etcd/self-signed.ts');
    return selfSigned(join(values.text('root-dir'), 'pki'), hosts, selfSignedYears);
  };
  const files = cert === '' ? await own() : { cert, key };
  const pair = { cert: readPem('tls-cert-file', files.cert), key: readPem('tls-private-key-file', files.key) };
  const clientCa = settings['authentication.x509.clientCAFile'];
  const server = {
    address,
    port,
    ...pair,
    ...(clientCa !== '' && { clientCa: readPemOf('certificate', 'client-ca-file', clientCa) }),
  };
  if (!serverTLSBootstrap || cert !== '') return { server, parts: [] };
  const issued = await servingCertificate(values, nodeName, client, pair, log);
  return { server: { ...server, ...issued.pair, renewed: issued.renewed }, parts: [issued.part] };
}

/** `kuorum kubelet` */
export async function runKubelet(values: FlagValues): Promise<void> {
  const log = componentLog('kubelet', values);
  exitOnUncaughtError(log);
  const settings = kubeletSettings(values, log);
  const nodeName = (values.optional('hostname-override') ?? hostname()).toLowerCase();
  const { client, parts } = await kubeletClient(values, settings, nodeName, log);
  const { server, parts: serverParts } = await serverFrom(values, settings, nodeName, client, log);
  const kubelet = await startKubelet({
    client,
    nodeName,
    server,
    nodeIp: values.text('node-ip'),
    labels: Object.fromEntries(values.list('node-labels').map(labelFrom)),
    waitsForCloud: waitsForCloud(values),
    runtimeEndpoint: runtimeEndpoint(settings.containerRuntimeEndpoint),
    dataDir: values.text('root-dir'),
    podCidr: settings.podCIDR || undefined,
    clusterDns: settings.clusterDNS,
    clusterDomain: settings.clusterDomain,
    allowedUnsafeSysctls: settings.allowedUnsafeSysctls,
    statusUpdateMs: settings.nodeStatusUpdateFrequency,
    settings,
    log,
  }).catch(throwUserError);
  await runUntilSignal([...parts, ...serverParts, { name: 'kubelet', stop: () => kubelet.stop() }], log);
}
