import { untilMatches, type Step } from '../shell-session.ts';

const manifest = (change: (text: string) => string = (text) => text): string =>
  change(`apiVersion: apps/v1
kind: Deployment
metadata: {name: app, labels: {team: a}, annotations: {note: x}}
spec:
  replicas: 2
  selector: {matchLabels: {app: app}}
  template:
    metadata: {labels: {app: app}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - {name: c, image: "app:1", env: [{name: A, value: "1"}, {name: B, value: "2"}], ports: [{containerPort: 80}]}`);

const without = (text: string): string =>
  text.replace('team: a', 'team: b').replace(', annotations: {note: x}', '').replace('{name: A, value: "1"}, ', '');

const withStdin = (text: string, command: string): string => `${command} <<'END'\n${text}\nEND`;
const rolledOut: Step = [
  'kubectl rollout status deploy/app --timeout=150s',
  /deployment "app" successfully rolled out$/,
];
const env = "kubectl get deploy app -o jsonpath='{.spec.template.spec.containers[0].env}'";

/** `kubectl apply`, and the other commands that change a Deployment. */
export const deploymentSteps: readonly Step[] = [
  [withStdin(manifest(), 'kubectl apply -f -'), /^deployment.apps\/app created$/],
  [withStdin(manifest(), 'kubectl apply -f -'), /^deployment.apps\/app unchanged$/],
  // wait for the rollout, or the controller could miss this revision and leave it out of the history
  rolledOut,
  { line: withStdin(manifest(without), 'kubectl diff -f -'), fails: /- {4}team: a\n\+ {4}team: b\n/ },
  [withStdin(manifest(without), 'kubectl apply --dry-run=server -f -'), /configured \(server dry run\)/],
  [withStdin(manifest(without), 'kubectl apply -f -'), /^deployment.apps\/app configured$/],
  ["kubectl get deploy app -o jsonpath='{.metadata.labels.team}{.metadata.annotations.note}'", /^b$/],
  [env, /^\[\{"name":"B","value":"2"\}\]$/],
  rolledOut,
  // retry, because the status may change between the GET of `kubectl diff` and its dry run
  [`until ${withStdin(manifest(without), 'kubectl diff -f - > $HOME/diff')}\ndo sleep 0.5; done`, /^$/],
  {
    line: withStdin(
      manifest((text) => text.replace('matchLabels: {app: app}', 'matchLabels: {app: b}')),
      'kubectl apply -f -',
    ),
    fails: /spec.selector: Invalid value: .*: field is immutable|`selector` does not match template `labels`/,
  },
  ['EDITOR="sed -i s/app:1/app:2/" kubectl edit deploy app', /deployment.apps\/app edited/],
  rolledOut,
  ['kubectl rollout history deploy/app', /1 +<none>\n2 +<none>\n3 +<none>/],
  ['kubectl annotate deploy app kubernetes.io/change-cause=mine', /annotated/],
  ['kubectl rollout undo deploy/app --to-revision=1', /rolled back/],
  rolledOut,
  ['kubectl rollout history deploy/app', /2 +<none>\n3 +\S.*\n4 +\S/],
  ['kubectl rollout pause deploy/app', /paused/],
  ['kubectl set image deploy/app c=app:3', /image updated/],
  ['kubectl set env deploy/app X=Y', /env updated/],
  ['kubectl set env deploy/app --list', /X=Y/],
  ['kubectl set resources deploy/app --limits=cpu=1,memory=64Mi', /resource requirements updated/],
  ["kubectl get rs -o jsonpath='{.items[*].spec.template.spec.containers[0].image}'", /^(?!.*app:3)/],
  { line: 'kubectl rollout undo deploy/app', fails: /cannot rollback a paused deployment/ },
  ['kubectl rollout resume deploy/app', /resumed/],
  rolledOut,
  ['kubectl rollout restart deploy/app', /restarted/],
  rolledOut,
  [
    `kubectl patch deploy app -p '{"spec":{"template":{"spec":{"containers":[{"name":"c","env":[{"name":"Z","value":"1"}]}]}}}}'`,
    /patched/,
  ],
  [env, /"Z"[^]*"B"[^]*"X"/],
  [`kubectl patch deploy app --type=json -p '[{"op":"replace","path":"/spec/replicas","value":1}]'`, /patched/],
  rolledOut,
  ['kubectl scale deploy app --replicas=2', /scaled/],
  { line: 'kubectl scale deploy app --replicas=5 --current-replicas=9', fails: /Expected replicas to be 9, was 2/ },
  ['kubectl scale deploy app --replicas=3 --current-replicas=2', /scaled/],
  rolledOut,
  ['kubectl get deploy app --subresource=scale', /^NAME +DESIRED +AVAILABLE +AGE\napp +3 +3 +\w+$/],
  [
    'kubectl describe deploy app',
    /Replicas: +3 desired \| 3 updated \| 3 total \| 3 available[^]*NewReplicaSet: +app-/,
  ],
  ['kubectl describe rs -l app=app', /Controlled By: +Deployment\/app/],
  ['kubectl expose deploy app --port=80', /service\/app exposed/],
  [untilMatches("kubectl get endpoints app -o jsonpath='{.subsets[0].addresses[2].ip}'", '^10'), /^10\.244\./],
  [untilMatches('kubectl get endpointslices -l kubernetes.io/service-name=app', 'IPv4 +80 +10'), / 10\.244\./],
  ['kubectl describe svc app', /Endpoints: +10\.244\.\d+\.\d+:80/],
  [withStdin(manifest(), 'kubectl replace --force -f -'), /"app" deleted[^]*deployment.apps\/app replaced/],
  rolledOut,
  // the old pods are deleted in the background
  [untilMatches('kubectl get rs,pods -l app=app -o name | wc -l', '^ *3$'), /3/],
  // the other two ways to delete a Deployment: orphan and foreground
  ['kubectl delete deploy app --cascade=orphan', /deleted/],
  ['kubectl get rs,pods -l app=app -o name', /^replicaset.apps\/app-\S+\npod\/app-\S+\npod\/app-\S+$/],
  [withStdin(manifest(), 'kubectl apply -f -'), /created/],
  rolledOut,
  ['kubectl get pods -l app=app -o name', /^pod\/app-\S+\npod\/app-\S+$/],
  ['kubectl delete deploy app --cascade=foreground --timeout=150s', /deleted/],
  ['kubectl get rs,pods -l app=app', /No resources found/],
];

/** Bare pods, and the kubectl commands that reach the kubelet, such as logs and exec. */
export const podSteps: readonly Step[] = [
  ['kubectl run solo --image=nginx --restart=Never --port=80 --labels=app=solo', /pod\/solo created/],
  ['kubectl wait pod/solo --for=condition=Ready --timeout=150s', /pod\/solo condition met/],
  ['kubectl get pod solo -o wide', /solo +1\/1 +Running +0 +\w+ +10\.244\.\d+\.\d+ +node-\d +<none> +<none>/],
  // events are written in the background
  [untilMatches('kubectl get events --field-selector involvedObject.name=solo', ' Started '), / pod\/solo /],
  [untilMatches('kubectl get events --field-selector involvedObject.name=solo', ' Scheduled '), / pod\/solo /],
  ['kubectl describe pod solo', /Status: +Running\n[^]*Restart Count: +0\n[^]*Scheduled +\S+ +default-scheduler/],
  ['kubectl events --for pod/solo', /Scheduled +Pod\/solo +Successfully assigned/],
  ["kubectl get pods --field-selector status.phase=Running,spec.nodeName!='' -o name", /^pod\/solo$/],
  ['kubectl expose pod solo --port=80', /service\/solo exposed/],
  ['kubectl logs solo', /this container is simulated, no process runs/],
  { line: 'kubectl exec solo -- ls', fails: /exec is not supported, as the embedded runtime simulates containers/ },
  { line: 'kubectl port-forward pod/solo :80', fails: /port-forward is not supported, as the embedded runtime/ },
  { line: 'kubectl cp /etc/hostname solo:/tmp/x', fails: /exec is not supported, as the embedded runtime/ },
  ['kubectl top pod', /solo +\d+m +\d+Mi/],
  {
    line: `kubectl patch pod solo -p '{"spec":{"nodeName":"x"}}'`,
    fails: /pod updates may not change fields other than/,
  },
  [`kubectl patch pod solo -p '{"spec":{"containers":[{"name":"solo","image":"nginx:2"}]}}'`, /patched/],
  [
    "kubectl wait pod/solo --for=jsonpath='{.status.containerStatuses[0].restartCount}'=1 --timeout=150s",
    /condition met/,
  ],
  ['kubectl delete pod solo --grace-period=1 --timeout=150s', /pod "solo" deleted/],
  ['kubectl run stuck --image=nginx --restart=Never', /created/],
  ['kubectl delete pod stuck --force --grace-period=0', /force deleted/],
  ['kubectl get pods', /No resources found/],
];

/** Nodes: taints, cordon and drain. */
export const nodeSteps: readonly Step[] = [
  ['kubectl create deployment moves --image=nginx --replicas=4', /created/],
  ['kubectl rollout status deploy/moves --timeout=150s', /successfully rolled out/],
  ['kubectl describe node node-1', /Unschedulable: +false\n[^]*Ready +True[^]*Non-terminated Pods: +\(\d+ in total\)/],
  ['kubectl taint node node-1 a=b:NoSchedule', /node\/node-1 tainted/],
  ["kubectl get node node-1 -o jsonpath='{.spec.taints[0].key}'", /^a$/],
  ['kubectl taint node node-1 a-', /node\/node-1 untainted/],
  ['kubectl cordon node-1', /node\/node-1 cordoned/],
  ['kubectl get nodes', /node-1 +Ready,SchedulingDisabled/],
  ['kubectl drain node-1 --ignore-daemonsets --delete-emptydir-data --force --timeout=150s', /node\/node-1 drained/],
  ['kubectl rollout status deploy/moves --timeout=150s', /successfully rolled out/],
  [
    untilMatches(
      "kubectl get pods -l app=moves -o jsonpath='{.items[*].spec.nodeName}'",
      '^node-2 node-2 node-2 node-2$',
    ),
    /node-2/,
  ],
  ['kubectl uncordon node-1', /node\/node-1 uncordoned/],
  ['kubectl delete deploy moves', /deleted/],
];
