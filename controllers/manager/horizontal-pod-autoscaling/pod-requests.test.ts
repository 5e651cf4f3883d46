import t from 'tap';
import { requestOf } from './pod-requests.ts';

void t.test("a pod's overhead counts only if the pod has pod-level requests, as in Kubernetes", (t) => {
  const resources = { requests: { cpu: '500m' } };
  const spec = { overhead: { cpu: '250m' }, containers: [{ name: 'c', resources }] };
  t.equal(requestOf({ spec }, 'cpu', undefined), 500n);
  t.equal(requestOf({ spec: { ...spec, resources } }, 'cpu', undefined), 750n);
  t.end();
});
