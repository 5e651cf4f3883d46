import { isWrittenMap, type Written, type WrittenMap } from './rule.ts';

const listOf = (value: Written | undefined): readonly Written[] => (Array.isArray(value) ? value : []);

function sizeText(planes: number, workers: number): string {
  const replicas = [1, 3, 5].find((count) => count >= planes) ?? 7;
  // kind and k3d run pods on the control plane if there is no worker, so suggest at least one node
  return `\n\nreplicas: ${replicas}\nnodes:\n  count: ${workers || 1}\n\n`;
}

const elsewhere =
  'Put labels and taints in nodes.groups, component flags in `flags`, and mounted folders in nodes.writablePaths. ' +
  'NodePorts, hostPorts and Ingresses are reachable on this machine without port mappings.';

/** Returns advice if the file is a kind or k3d config, or a Kubernetes manifest. */
export function adviceForOtherTool(file: WrittenMap): string | undefined {
  const { apiVersion, kind } = file;
  if (typeof apiVersion !== 'string' || typeof kind !== 'string') return undefined;
  const same = (tool: string, size: string): string =>
    `this is a ${tool} config file, which Kuorum does not read. For a cluster of the same size, use this cluster.yaml:${size}${elsewhere}`;
  if (/^kind\.(x-k8s|sigs\.k8s)\.io\//.test(apiVersion)) {
    const nodes = listOf(file['nodes']);
    const workers = nodes.filter((node) => isWrittenMap(node) && node['role'] === 'worker').length;
    return same('kind', sizeText(nodes.length - workers, workers));
  }
  if (apiVersion.startsWith('k3d.io/'))
    return same('k3d', sizeText(Number(file['servers']) || 1, Number(file['agents'])));
  return (
    `this is a ${kind} of ${apiVersion}, not a configuration of Kuorum. Pass another file with -f; ` +
    'with an empty file, the defaults apply. To create the object, use `kubectl apply -f`'
  );
}
