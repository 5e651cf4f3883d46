import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

const hook = (when: string): string =>
  `annotations: {helm.sh/hook: "${when}", helm.sh/hook-delete-policy: before-hook-creation}`;

/**
 * A chart with features that public charts commonly use: a CRD in crds/ and a custom resource, hooks, `lookup`,
 * capabilities, tests.
 */
const files: Readonly<Record<string, string>> = {
  'Chart.yaml': 'apiVersion: v2\nname: shop\nversion: 0.1.0\nappVersion: "1.0"\nkubeVersion: ">=1.25.0-0"\n',
  'values.yaml': 'replicas: 2\nimage: nginx:1\nmigration: "true"\n',
  'crds/widgets.yaml': `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.shop.example.com}
spec:
  group: shop.example.com
  scope: Namespaced
  names: {plural: widgets, singular: widget, kind: Widget}
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties: {spec: {type: object, properties: {size: {type: integer, minimum: 1}}}}
`,
  'templates/widget.yaml': `apiVersion: shop.example.com/v1
kind: Widget
metadata: {name: {{ .Release.Name }}}
spec: {size: {{ .Values.replicas }}}
`,
  'templates/deployment.yaml': `apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}
  labels: {app.kubernetes.io/managed-by: {{ .Release.Service }}}
spec:
  replicas: {{ .Values.replicas }}
  selector: {matchLabels: {app: {{ .Release.Name }}}}
  template:
    metadata: {labels: {app: {{ .Release.Name }}}}
    spec:
      serviceAccountName: {{ .Release.Name }}
      terminationGracePeriodSeconds: 1
      containers:
        - name: web
          image: {{ .Values.image }}
          ports: [{name: http, containerPort: 80}]
          readinessProbe: {httpGet: {path: /, port: http}}
          envFrom: [{configMapRef: {name: {{ .Release.Name }}}}]
`,
  'templates/access.yaml': `apiVersion: v1
kind: ServiceAccount
metadata: {name: {{ .Release.Name }}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: {{ .Release.Name }}}
rules: [{apiGroups: [""], resources: [configmaps], verbs: [get]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: {{ .Release.Name }}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ .Release.Name }}}
subjects: [{kind: ServiceAccount, name: {{ .Release.Name }}, namespace: {{ .Release.Namespace }}}]
`,
  'templates/network.yaml': `apiVersion: v1
kind: Service
metadata: {name: {{ .Release.Name }}}
spec: {selector: {app: {{ .Release.Name }}}, ports: [{port: 80, targetPort: http}]}
---
{{- if .Capabilities.APIVersions.Has "networking.k8s.io/v1/Ingress" }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: {{ .Release.Name }}}
spec: {defaultBackend: {service: {name: {{ .Release.Name }}, port: {number: 80}}}}
{{- end }}
`,
  'templates/configmap.yaml': `apiVersion: v1
kind: ConfigMap
metadata: {name: {{ .Release.Name }}}
data:
  kubernetes: {{ .Capabilities.KubeVersion.Version | quote }}
  found: {{ with lookup "v1" "Namespace" "" .Release.Namespace }}{{ .status.phase }}{{ else }}none{{ end }}
`,
  'templates/migration.yaml': `apiVersion: v1
kind: Pod
metadata:
  name: {{ .Release.Name }}-migration
  ${hook('pre-install,pre-upgrade')}
spec:
  restartPolicy: Never
  containers: [{name: migrate, image: "app:1", command: [{{ .Values.migration | quote }}]}]
`,
  'templates/tests/answers.yaml': `apiVersion: v1
kind: Pod
metadata:
  name: {{ .Release.Name }}-test
  ${hook('test')}
spec:
  restartPolicy: Never
  containers: [{name: ask, image: "app:1", command: [sh, -c, "echo it answers; sleep 1"]}]
`,
  'templates/NOTES.txt': 'Open {{ .Release.Name }}.\n',
};

export function writeHelmChart(folder: string): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
}
