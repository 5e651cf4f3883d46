import { untilMatches, type Step } from '../shell-session.ts';

const applyYaml = (text: string): string => `kubectl apply -f - <<'END'\n${text}\nEND`;

const job = (name: string, spec: string, command: string): string => `apiVersion: batch/v1
kind: Job
metadata: {name: ${name}}
spec:
  ${spec}
  template:
    spec:
      restartPolicy: Never
      terminationGracePeriodSeconds: 1
      containers: [{name: c, image: busybox, command: ${command}}]`;

export const jobSteps: readonly Step[] = [
  ['kubectl create job once --image=busybox -- true', /job.batch\/once created/],
  ['kubectl wait --for=condition=complete job/once --timeout=150s', /condition met/],
  ['kubectl get job once', /once +Complete +1\/1/],
  [applyYaml(job('indexed', 'completions: 3\n  parallelism: 2\n  completionMode: Indexed', '[sleep, "1"]')), /created/],
  ['kubectl wait --for=condition=complete job/indexed --timeout=150s', /condition met/],
  ["kubectl get job indexed -o jsonpath='{.status.completedIndexes} {.status.succeeded}'", /^0-2 3$/],
  [applyYaml(job('broken', 'backoffLimit: 0', '[sh, -c, "exit 3"]')), /created/],
  ['kubectl wait --for=condition=failed job/broken --timeout=150s', /condition met/],
  [
    // poll, because events are written asynchronously
    untilMatches('kubectl describe job broken', 'BackoffLimitExceeded +.* reached'),
    /BackoffLimitExceeded +\S+ +job-controller +Job has reached the specified backoff limit/,
  ],
  ['kubectl delete job --all', /"once" deleted/],
  ['kubectl wait --for=delete pod --all --timeout=150s', /^$|condition met/],
];

const firstJob = "$(kubectl get job -o jsonpath='{.items[0].metadata.name}')";

export const cronJobSteps: readonly Step[] = [
  ['kubectl create cronjob often --image=busybox --schedule="@every 2s" -- true', /created/],
  ['until kubectl get job | grep often; do sleep 0.5; done', /often-\d+/],
  [`kubectl wait --for=condition=complete job/${firstJob} --timeout=150s`, /condition met/],
  ["until kubectl get cronjob often -o jsonpath='{.status.lastSuccessfulTime}' | grep Z; do sleep 0.5; done", /Z$/],
  ['kubectl create job mine --from=cronjob/often', /job.batch\/mine created/],
  ['kubectl wait --for=condition=complete job/mine --timeout=150s', /condition met/],
  ['kubectl patch cronjob often -p \'{"spec":{"suspend":true}}\'', /patched/],
  ['kubectl get cronjob often', /often +@every 2s +<none> +True/],
];

const appSpec = (image: string): string => `
  selector: {matchLabels: {app: a}}
  template:
    metadata: {labels: {app: a}}
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{name: c, image: "${image}"}]`;

const statefulSet = (image: string): string => `apiVersion: apps/v1
kind: StatefulSet
metadata: {name: web}
spec:
  replicas: 2
  serviceName: web${appSpec(image)}`;

const podNames = "kubectl get pod --sort-by=.metadata.name -o jsonpath='{.items[*].metadata.name}'";
const images = "kubectl get pod -o jsonpath='{.items[*].spec.containers[0].image}'";

const rolledOut = /roll out complete|rolling update complete/;

export const statefulSetSteps: readonly Step[] = [
  [applyYaml(statefulSet('app:1')), /created/],
  ['kubectl rollout status sts/web --timeout=150s', rolledOut],
  [podNames, /^web-0 web-1$/],
  [applyYaml(statefulSet('app:2')), /configured/],
  ['kubectl rollout status sts/web --timeout=150s', rolledOut],
  [images, /^app:2 app:2$/],
  ['kubectl rollout history sts/web', /1 +<none>\n2 +<none>/],
  ['kubectl rollout undo sts/web', /rolled back/],
  ['kubectl rollout status sts/web --timeout=150s', rolledOut],
  [images, /^app:1 app:1$/],
  ['kubectl scale sts/web --replicas=1 && kubectl wait --for=delete pod/web-1 --timeout=150s', /scaled/],
  [podNames, /^web-0$/],
];

const database = `apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  replicas: 2
  serviceName: db
  selector: {matchLabels: {app: a}}
  template:
    metadata: {labels: {app: a}}
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{name: c, image: db, volumeMounts: [{name: data, mountPath: /data}]}]
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}`;

const volumeOf = (claim: string): string => `$(kubectl get pvc ${claim} -o jsonpath='{.spec.volumeName}')`;
const folderOf = (claim: string): string => `$(kubectl get pv ${volumeOf(claim)} -o jsonpath='{.spec.hostPath.path}')`;
const nodeOfDb0 = "kubectl get pod db-0 -o jsonpath='{.spec.nodeName}'";

const sharedByHand = `apiVersion: v1
kind: PersistentVolume
metadata: {name: by-hand}
spec: {capacity: {storage: 5Gi}, accessModes: [ReadWriteMany], storageClassName: manual, hostPath: {path: /tmp}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: shared}
spec: {accessModes: [ReadWriteMany], storageClassName: manual, resources: {requests: {storage: 1Gi}}}`;

/** Needs a default storage class. */
export const volumeSteps: readonly Step[] = [
  [applyYaml(database), /created/],
  ['kubectl rollout status sts/db --timeout=150s', rolledOut],
  ['kubectl get pvc', /data-db-0 +Bound +pvc-\S+ +1Gi +RWO +standard/],
  ...['WaitForFirstConsumer', 'ProvisioningSucceeded'].map((reason): Step => [
    untilMatches('kubectl describe pvc data-db-0', reason),
    new RegExp(reason),
  ]),
  [`echo kept > ${folderOf('data-db-0')}/file && ${nodeOfDb0} > $HOME/node`, /^$/],
  // wait for the pod itself, because the StatefulSet's status may still count the deleted pod
  ['kubectl delete pod db-0 && until kubectl wait --for=condition=Ready pod/db-0; do sleep 0.5; done', /condition met/],
  [`cat ${folderOf('data-db-0')}/file && ${nodeOfDb0} | diff - $HOME/node`, /^kept$/],
  [
    `echo ${folderOf('data-db-0')} > $HOME/folder && echo ${volumeOf('data-db-0')} > $HOME/volume && ls -d "$(cat $HOME/folder)"`,
    /pvc-/,
  ],
  ['kubectl delete sts db && kubectl delete pvc data-db-0 --timeout=150s', /"data-db-0" deleted/],
  [
    'kubectl wait --for=delete pv/$(cat $HOME/volume) --timeout=150s; ls -d "$(cat $HOME/folder)" 2>&1 || true',
    /No such file/,
  ],
  ['kubectl get pvc', /data-db-1 +Bound/],
  [applyYaml(sharedByHand), /created/],
  ["kubectl wait --for=jsonpath='{.status.phase}'=Bound pvc/shared --timeout=150s", /condition met/],
  [
    "kubectl delete pvc shared && kubectl wait --for=jsonpath='{.status.phase}'=Released pv/by-hand --timeout=150s",
    /met/,
  ],
];

const daemonSet = (image: string): string => `apiVersion: apps/v1
kind: DaemonSet
metadata: {name: agent}
spec:${appSpec(image)}`;

const nodesOfPods = "kubectl get pod --sort-by=.spec.nodeName -o jsonpath='{.items[*].spec.nodeName}'";

export const daemonSetSteps: readonly Step[] = [
  [applyYaml(daemonSet('app:1')), /created/],
  ['kubectl rollout status ds/agent --timeout=150s', /successfully rolled out/],
  [nodesOfPods, /^n0 n1$/],
  [applyYaml(daemonSet('app:2')), /configured/],
  ['kubectl rollout status ds/agent --timeout=150s', /successfully rolled out/],
  // old pods may still be terminating
  [untilMatches(images, '^app:2 app:2$'), /app:2/],
  ['kubectl rollout undo ds/agent', /rolled back/],
  ['kubectl rollout status ds/agent --timeout=150s', /successfully rolled out/],
  [untilMatches(images, '^app:1 app:1$'), /app:1/],
  ['kubectl rollout history ds/agent', /2 +<none>\n3 +<none>/],
];

const byHand = `apiVersion: v1
kind: Service
metadata: {name: db}
spec: {ports: [{port: 5432}]}
---
apiVersion: v1
kind: Endpoints
metadata: {name: db}
subsets: [{addresses: [{ip: 192.0.2.7}], ports: [{port: 5432}]}]`;
const slicesOfDb = 'kubectl get endpointslices -l kubernetes.io/service-name=db 2>&1';

export const endpointsSteps: readonly Step[] = [
  [applyYaml(byHand), /endpoints\/db created/],
  [`until ${slicesOfDb} | grep 192.0.2; do sleep 0.5; done`, /^db-\S+ +IPv4 +5432 +192.0.2.7/],
  [`kubectl label endpoints db endpointslice.kubernetes.io/skip-mirror=true`, /labeled/],
  [`until ${slicesOfDb} | grep No; do sleep 0.5; done`, /No resources found/],
];

const important = `apiVersion: v1
kind: Pod
metadata: {name: important}
spec:
  priorityClassName: important
  containers: [{name: c, image: app, resources: {requests: {cpu: 3}}}]`;

/** Each pod requests 3 CPUs, so only one fits on a node. */
export const preemptionSteps: readonly Step[] = [
  ['kubectl create priorityclass important --value=1000', /created/],
  ['kubectl create deployment low --image=app:1 --replicas=0', /created/],
  ['kubectl set resources deployment low --requests=cpu=3 && kubectl scale deployment low --replicas=2', /scaled/],
  ['kubectl rollout status deployment low --timeout=150s', /successfully rolled out/],
  [applyYaml(important), /created/],
  ['kubectl wait --for=condition=Ready pod/important --timeout=150s', /condition met/],
  [
    untilMatches('kubectl get events --field-selector=reason=Preempted', 'Preempted by pod'),
    /Normal +Preempted +pod\/low-\S+ +Preempted by pod \S+ on node n\d/,
  ],
  ['until kubectl get deployment low | grep 1/2; do sleep 0.5; done', /low +1\/2/],
];

const drain = 'kubectl drain n0 --pod-selector=app=web --ignore-daemonsets --timeout=';

const allowed = (count: number): string =>
  `until kubectl get pdb b -o jsonpath='{.status.disruptionsAllowed}' | grep -x ${count}; do sleep 0.5; done`;

/** Run these last, because they leave a node cordoned. */
export const budgetSteps: readonly Step[] = [
  ['kubectl create deployment web --image=app:1 --replicas=2', /created/],
  ['kubectl create pdb b --selector=app=web --min-available=2', /created/],
  ["until kubectl get pdb b -o jsonpath='{.status.currentHealthy}' | grep -x 2; do sleep 0.5; done", /^2$/],
  { line: `${drain}10s`, fails: /Cannot evict pod as it would violate the pod's disruption budget/ },
  ['kubectl patch pdb b -p \'{"spec":{"minAvailable":1}}\'', /patched/],
  [allowed(1), /^1$/],
  [`${drain}50s`, /node\/n0 drained/],
];
