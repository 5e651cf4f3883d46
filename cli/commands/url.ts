import { print, notice } from '../../base/print.ts';
import { ifFound } from '../../client/api-errors.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import { loadKubeconfig } from '../../client/kubeconfig.ts';
import { endpointSlices, ingresses, services } from '../../client/resources.ts';
import { keyOf, type KubeClient } from '../../client/types.ts';
import { UserError, messageOf } from '../../base/user-error.ts';
import {
  hasWholeKubeconfig,
  missingMajority,
  writeKubeconfig,
  refuseSingleProcess,
  stateOf,
} from '../../cluster/cluster.ts';
import { closedNodePorts, namesPortOf, serviceUrls, unavailableReasonOf, nodesOf } from '../../cluster/services.ts';
import { loadState, refuseRoot, type Layout } from '../../cluster/files.ts';
import { closest } from '../../base/text/suggest.ts';
import { balancerOutage } from './balancer-outage.ts';

const apiTimeoutMs = 10_000;

/** Accepts kubectl's forms, such as `svc/hello` and `ingress/shop`. A bare name may mean a Service or an Ingress. */
function readName(text: string): { readonly name: string; readonly isIngress: boolean } {
  const isIngress = /^(ingress(es)?|ing)\//i.test(text);
  return { name: text.replace(/^(services?|svc|ingress(es)?|ing)\//i, ''), isIngress };
}

async function missingText(client: KubeClient, name: string, namespace: string): Promise<string> {
  const { items } = await client.resource(services).list();
  const elsewhere = items.find(({ metadata }) => metadata?.name === name);
  const what = `there is no Service ${namespace}/${name}`;
  if (elsewhere) return `${what}. There is ${keyOf(elsewhere)}: add \`-n ${elsewhere.metadata?.namespace}\``;
  const here = items.flatMap(({ metadata }) => (metadata?.namespace === namespace ? (metadata.name ?? []) : []));
  const near = closest(name, here);
  if (near !== undefined) return `${what}. Did you mean ${near}?`;
  return `${what}. Create one with \`kubectl expose\`, or list those that exist with \`kubectl get services -A\``;
}

interface Found {
  readonly urls: readonly string[];
  /** why the address does not answer yet */
  readonly note?: string;
}

async function find(client: KubeClient, layout: Layout, text: string, namespace: string): Promise<Found> {
  const namesPort = namesPortOf(layout);
  const { name, isIngress } = readName(text);
  const service = await ifFound(client.resource(services).get(name, namespace));
  if (service === undefined || isIngress) {
    const ingress = await ifFound(client.resource(ingresses).get(name, namespace));
    if (ingress === undefined && isIngress) throw new UserError(`there is no Ingress ${namespace}/${name}`);
    if (ingress === undefined) throw new UserError(await missingText(client, name, namespace));
    const paths = (ingress.spec?.rules ?? []).flatMap(({ http }) => http?.paths ?? []).map(({ path = '/' }) => path);
    const hasRoot = ingress.spec?.defaultBackend !== undefined || paths.includes('/') || paths.length === 0;
    if (!hasRoot) notice(`the rules of the Ingress only match paths under ${[...new Set(paths)].join(', ')}`);
    // if a Service has the same name, the Ingress's host name needs the prefix `ingress.` to tell them apart
    return { urls: [`http://${service === undefined ? '' : 'ingress.'}${name}.${namespace}.localhost:${namesPort}`] };
  }
  const labelSelector = `kubernetes.io/service-name=${name}`;
  const { items: slices } = await client.resource(endpointSlices).list({ namespace, labelSelector });
  const silence = unavailableReasonOf(service, slices, nodesOf(layout));
  if (silence !== undefined && silence.kind !== 'waiting') throw new UserError(silence.text);
  const urls = serviceUrls(service, namesPort);
  if (urls.length === 0) {
    throw new UserError(
      `Service ${namespace}/${name} has no TCP port, and only TCP ports are reachable from this machine`,
    );
  }
  for (const { address, why } of await closedNodePorts(layout)) {
    if (urls.some((each) => each.endsWith(address))) notice(`${address} does not lead to the Service, because ${why}`);
  }
  return { urls, note: silence?.text };
}

/** Prints a Service's addresses on this machine, one on each line, so that `curl "$(kuorum url hello)"` works. */
export async function url(dataDir: string, service: string, namespace: string): Promise<void> {
  const layout = loadState(dataDir);
  refuseSingleProcess(layout);
  const { state } = stateOf(layout, 'front');
  if (state !== 'running') {
    throw new UserError(
      balancerOutage(layout, state) ?? 'the cluster is not running, so no Service answers; start it with `kuorum up`',
    );
  }
  const missing = missingMajority(layout);
  if (missing !== undefined) throw new UserError(missing);
  if (!hasWholeKubeconfig(layout)) {
    refuseRoot(dataDir);
    writeKubeconfig(layout);
  }
  const client = createKubeClient({
    ...loadKubeconfig(layout.kubeconfig),
    userAgent: 'kuorum-url',
    requestTimeoutMs: apiTimeoutMs,
  });
  try {
    const { urls, note } = await find(client, layout, service, namespace);
    print(urls.join('\n'));
    if (note !== undefined) notice(`nothing answers there yet: ${note}`);
  } catch (error) {
    if (error instanceof UserError) throw error;
    throw new UserError(`cannot look up the Service: ${messageOf(error)}`, 1, { cause: error });
  } finally {
    await client.close();
  }
}
