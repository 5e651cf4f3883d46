import { dirname } from 'node:path';
import { findPeer } from '../../../testing/peers.ts';

const meta = (name: string, namespace?: string, labels?: Record<string, string>) => ({ name, namespace, labels });
const rbac = 'rbac.authorization.k8s.io';
const kubeletLabels = { 'app.kubernetes.io/name': 'kubelet', 'k8s-app': 'kubelet' };
const kubeletPorts = [{ name: 'https-metrics', port: 10_250 }];

/**
 * Returns the objects that kube-prometheus-stack and its operator create for Prometheus, with a pod that runs this
 * machine's Prometheus binary.
 */
export const prometheusObjects = (
  files: Readonly<Record<string, string>>,
  nodes: readonly { readonly name: string; readonly ip: string }[],
): object => ({
  apiVersion: 'v1',
  kind: 'List',
  items: [
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: meta('prometheus', 'default') },
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: meta('prometheus', 'default'), data: files },
    {
      apiVersion: `${rbac}/v1`,
      kind: 'ClusterRole',
      metadata: meta('prometheus'),
      rules: [
        {
          apiGroups: ['', 'discovery.k8s.io'],
          resources: ['nodes', 'nodes/metrics', 'services', 'endpoints', 'endpointslices', 'pods'],
          verbs: ['get', 'list', 'watch'],
        },
        { nonResourceURLs: ['/metrics', '/metrics/cadvisor'], verbs: ['get'] },
      ],
    },
    {
      apiVersion: `${rbac}/v1`,
      kind: 'ClusterRoleBinding',
      metadata: meta('prometheus'),
      roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: 'prometheus' },
      subjects: [{ kind: 'ServiceAccount', name: 'prometheus', namespace: 'default' }],
    },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: meta('monitoring-kubelet', 'kube-system', kubeletLabels),
      spec: { clusterIP: 'None', ports: kubeletPorts },
    },
    {
      apiVersion: 'v1',
      kind: 'Endpoints',
      metadata: meta('monitoring-kubelet', 'kube-system', kubeletLabels),
      subsets: [
        { addresses: nodes.map(({ name, ip }) => ({ ip, targetRef: { kind: 'Node', name } })), ports: kubeletPorts },
      ],
    },
    {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: meta('prometheus', 'default'),
      spec: {
        serviceAccountName: 'prometheus',
        terminationGracePeriodSeconds: 1,
        volumes: [
          { name: 'programs', hostPath: { path: dirname(findPeer('prometheus') ?? '') } },
          { name: 'config', configMap: { name: 'prometheus' } },
          { name: 'data', emptyDir: {} },
        ],
        containers: [
          {
            name: 'prometheus',
            image: 'kuorum.dev/hello',
            command: ['/programs/prometheus', '--config.file=/config/prometheus.yml', '--storage.tsdb.path=/data'],
            volumeMounts: [
              { name: 'programs', mountPath: '/programs' },
              { name: 'config', mountPath: '/config' },
              { name: 'data', mountPath: '/data' },
            ],
            readinessProbe: { httpGet: { path: '/-/ready', port: 9090 }, periodSeconds: 1 },
          },
        ],
      },
    },
  ],
});
