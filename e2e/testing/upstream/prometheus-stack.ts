/** Derives scrape configurations (as prometheus-operator would), rules and dashboards from kube-prometheus-stack. */
import { execFile } from 'node:child_process';
import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { parse, parseAllDocuments, stringify } from 'yaml';
import { findPeer } from '../../../testing/peers.ts';

const run = promisify(execFile);

interface Selector {
  readonly matchLabels?: Readonly<Record<string, string>>;
}
interface Endpoint {
  readonly port: string;
  readonly path?: string;
  readonly scheme?: string;
  readonly honorLabels?: boolean;
  readonly bearerTokenFile?: string;
  readonly relabelings?: readonly Relabeling[];
  readonly metricRelabelings?: readonly Relabeling[];
}
type Relabeling = Readonly<Record<string, unknown>>;
interface StackObject {
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly items?: readonly StackObject[];
  readonly data?: Readonly<Record<string, string>>;
  readonly spec: {
    readonly selector: Selector;
    readonly namespaceSelector?: { readonly matchNames?: readonly string[] };
    readonly endpoints: readonly Endpoint[];
    readonly jobLabel?: string;
    readonly groups: readonly unknown[];
  };
}

/**
 * Renders the chart. `checkout` is a copy of prometheus-community/helm-charts; subcharts from other repositories are
 * left out.
 */
export async function renderStack(checkout: string, valuesFile: string, workFolder: string): Promise<StackObject[]> {
  const chart = join(workFolder, 'kube-prometheus-stack');
  cpSync(join(checkout, 'charts', 'kube-prometheus-stack'), chart, { recursive: true });
  for (const part of ['kube-state-metrics', 'prometheus-node-exporter']) {
    const folder = join(checkout, 'charts', part);
    if (existsSync(folder)) cpSync(folder, join(chart, 'charts', part), { recursive: true });
  }
  const description = join(chart, 'Chart.yaml');
  const { dependencies: _, ...rest } = parse(readFileSync(description, 'utf8')) as Record<string, unknown>;
  writeFileSync(description, stringify(rest));
  const args = ['template', 'monitoring', chart, '-n', 'monitoring', '--skip-crds', '-f', valuesFile];
  const { stdout } = await run(findPeer('helm-4') ?? '', [...args, '--kube-version', '1.37.0'], {
    maxBuffer: 64 * 1024 * 1024,
  });
  const objects = parseAllDocuments(stdout).map((document) => document.toJS() as StackObject | null);
  return objects.flatMap((object) => object?.items ?? object ?? []);
}

const withSnakeCaseKeys = (relabeling: Relabeling): Relabeling =>
  Object.fromEntries(
    Object.entries(relabeling).map(([key, value]) => [
      key.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`),
      value,
    ]),
  );
const labelName = (name: string): string => name.replaceAll(/[^a-zA-Z0-9_]/g, '_');

/** Returns the scrape configurations that prometheus-operator writes for a ServiceMonitor. */
function scrapeConfigsOf({ metadata, spec }: StackObject): object[] {
  const service = (label: string): string => `__meta_kubernetes_service_label_${labelName(label)}`;
  return spec.endpoints.map((endpoint, index) => ({
    job_name: `serviceMonitor/${metadata.name}/${index}`,
    honor_labels: endpoint.honorLabels ?? false,
    scrape_interval: '5s',
    metrics_path: endpoint.path ?? '/metrics',
    scheme: endpoint.scheme ?? 'http',
    ...(endpoint.bearerTokenFile && { bearer_token_file: endpoint.bearerTokenFile }),
    ...(endpoint.scheme === 'https' && { tls_config: { insecure_skip_verify: true } }),
    kubernetes_sd_configs: [{ role: 'endpoints', namespaces: { names: spec.namespaceSelector?.matchNames ?? [] } }],
    relabel_configs: [
      ...Object.entries(spec.selector.matchLabels ?? {}).map(([label, value]) => ({
        action: 'keep',
        source_labels: [service(label)],
        regex: value,
      })),
      { action: 'keep', source_labels: ['__meta_kubernetes_endpoint_port_name'], regex: endpoint.port },
      { source_labels: ['__meta_kubernetes_namespace'], target_label: 'namespace' },
      { source_labels: ['__meta_kubernetes_service_name'], target_label: 'service' },
      { source_labels: ['__meta_kubernetes_endpoint_address_target_name'], target_label: 'node' },
      { source_labels: ['__meta_kubernetes_service_name'], target_label: 'job' },
      ...(spec.jobLabel
        ? [{ source_labels: [service(spec.jobLabel)], target_label: 'job', regex: '(.+)', replacement: '${1}' }]
        : []),
      { target_label: 'endpoint', replacement: endpoint.port },
      ...(endpoint.relabelings ?? []).map(withSnakeCaseKeys),
    ],
    metric_relabel_configs: (endpoint.metricRelabelings ?? []).map(withSnakeCaseKeys),
  }));
}

/** Returns Prometheus' configuration and rules, for the monitors whose names contain one of `parts`. */
export function prometheusFiles(stack: readonly StackObject[], parts: readonly string[]): Record<string, string> {
  const monitors = stack.filter(({ kind, metadata: { name } }) => {
    return kind === 'ServiceMonitor' && parts.some((part) => name.includes(part));
  });
  const groups = stack.filter(({ kind }) => kind === 'PrometheusRule').flatMap(({ spec }) => spec.groups);
  return {
    'prometheus.yml': stringify({
      global: { scrape_interval: '5s', evaluation_interval: '5s' },
      rule_files: ['/config/rules.yml'],
      scrape_configs: monitors.flatMap(scrapeConfigsOf),
    }),
    'rules.yml': stringify({ groups }),
  };
}

interface Panel {
  readonly title?: string;
  readonly panels?: readonly Panel[];
  readonly targets?: readonly { readonly expr?: string }[];
}

const queriesIn = (panel: Panel): { title: string; expr: string }[] => [
  ...(panel.targets ?? []).flatMap(({ expr }) => (expr ? [{ title: panel.title ?? '', expr }] : [])),
  ...(panel.panels ?? []).flatMap(queriesIn),
];

/** Returns the queries of a dashboard, with its variables replaced by wildcards or fixed values. */
export function dashboardQueries(stack: readonly StackObject[], name: string): { title: string; expr: string }[] {
  const data = stack.find(({ kind, data }) => kind === 'ConfigMap' && data?.[`${name}.json`])?.data;
  const { panels } = JSON.parse(data?.[`${name}.json`] ?? '{}') as { panels: readonly Panel[] };
  return panels.flatMap(queriesIn).map(({ title, expr }) => ({
    title,
    expr: expr
      .replaceAll('job="$cluster"', 'job=~".+"')
      .replaceAll('"$cluster"', '""')
      .replaceAll(/\$__(rate_)?interval|\$interval|\$resolution/g, '1m')
      .replaceAll(/=~?\s*"\$\w+"/g, '=~".*"'),
  }));
}
