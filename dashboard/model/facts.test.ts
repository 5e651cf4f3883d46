import t from 'tap';
import { containersOf, factsOf } from './facts.ts';

void t.test('a custom resource is not read as the built-in kind of the same name', async (t) => {
  const apiVersion = 'example.com/v1';
  t.strictSame(factsOf({ apiVersion, kind: 'Service', spec: { ports: { http: 80 } } }), []);
  t.strictSame(containersOf({ apiVersion, kind: 'Pod', spec: { containers: 2 } }), []);
  t.strictSame(factsOf({ apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', spec: { ingressClassName: 'a' } }), [
    { label: 'Class', text: 'a' },
  ]);
});

void t.test('an autoscaler links to its target only if that is a built-in workload', async (t) => {
  const linkedKind = (apiVersion: string) => {
    const spec = { scaleTargetRef: { apiVersion, kind: 'StatefulSet', name: 'db' } };
    return factsOf({ apiVersion: 'autoscaling/v2', kind: 'HorizontalPodAutoscaler', spec })[0]?.link?.kind;
  };
  t.equal(linkedKind('apps/v1'), 'statefulsets.apps');
  t.equal(linkedKind('apps.kruise.io/v1beta1'), undefined);
});

void t.test("a workload's selector includes its expressions", async (t) => {
  const selector = { matchLabels: { app: 'a' }, matchExpressions: [{ key: 'tier', operator: 'In', values: ['x'] }] };
  t.strictSame(factsOf({ apiVersion: 'apps/v1', kind: 'Deployment', spec: { selector } }), [
    { label: 'Selects', text: 'app=a,tier in (x)' },
  ]);
});
