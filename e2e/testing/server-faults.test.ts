import t from 'tap';
import { serverFaults } from './server-faults.ts';

const reflector = 'reflector.go: "Failed to watch" err=';
const faults: Readonly<Record<string, string>> = {
  panic: 'panic.go: "Observed a panic" panic="assignment to entry in nil map"',
  'built-in role refused': `${reflector}"nodes is forbidden: User \\"system:kube-scheduler\\" cannot list resource \\"nodes\\" in API group \\"\\" at the cluster scope"`,
  'missing resource or verb': `${reflector}"failed to list *v1.Lease: the server could not find the requested resource"`,
  'valid object refused': 'job.go: "syncing job" err="Pod \\"once-x\\" is invalid: spec.containers: Required value"',
  'unreadable body': `${reflector}"failed to list *v1.Node: proto: wrong wireType = 2 for field Items"`,
  'watch ended at once':
    'reflector.go: "Warning: watch ended" err="very short watch: Unexpected watch close - watch lasted less than a second and no items received"',
};

const races = [
  'garbagecollector.go: "Unhandled Error" err="error syncing item: controllerrevisions.apps \\"db-68488bdc89\\" not found"',
  'stateful_set.go: "Unhandled Error" err="pods \\"db-0\\" is forbidden: unable to create new content in namespace shop because it is being terminated"',
  'disruption.go: "requeuing" err="Operation cannot be fulfilled on poddisruptionbudgets.policy \\"db\\": the object has been modified"',
  `${reflector}"an error on the server (\\"unable to decode an event from the watch stream: http2: client connection lost\\") has prevented the request from succeeding"`,
  'leaderelection.go: "error retrieving resource lock" err="context deadline exceeded"',
];

void t.test('serverFaults finds the controller log lines that point to a bug in the API server', (t) => {
  for (const [fault, complaint] of Object.entries(faults))
    t.strictSame(serverFaults([complaint]), [`${fault}: ${complaint}`]);
  t.end();
});

void t.test('serverFaults ignores races and slow answers', (t) => {
  t.strictSame(serverFaults(races), []);
  t.end();
});
