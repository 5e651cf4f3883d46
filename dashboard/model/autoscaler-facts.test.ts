import t from 'tap';
import { autoscalerFacts } from './autoscaler-facts.ts';

void t.test('the facts of an autoscaler show how its replica count is calculated', (t) => {
  const cpu = (averageUtilization: number) => ({
    type: 'Resource',
    resource: { name: 'cpu', current: { averageUtilization } },
  });
  const object = {
    kind: 'HorizontalPodAutoscaler',
    spec: {
      scaleTargetRef: { kind: 'Deployment', name: 'web' },
      maxReplicas: 10,
      metrics: [
        { type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 50 } } },
        { type: 'Pods', pods: { metric: { name: 'requests' }, target: { type: 'AverageValue', averageValue: '1k' } } },
        { type: 'External', external: { metric: { name: 'queue' }, target: { type: 'Value', value: '30' } } },
      ],
    },
  };
  const requests = { type: 'Pods', pods: { metric: { name: 'requests' }, current: { averageValue: '1050' } } };
  const textsAt = (percent: number, behavior = {}): readonly string[] => {
    const status = { currentReplicas: 4, desiredReplicas: 10, currentMetrics: [cpu(percent), requests] };
    const spec = { ...object.spec, behavior };
    return autoscalerFacts({ ...object, spec, status }).map(({ label, text }) => `${label}: ${text}`);
  };
  t.strictSame(textsAt(150), [
    'Scales: web',
    'cpu: 4 pods × 150% ÷ 50% = 12',
    'requests: 4 pods × 1050 ÷ 1k = 5, which is close enough to 4',
    'queue: not measured',
    'Pods: 10, at least 1 and at most 10',
  ]);
  t.equal(textsAt(25)[1], 'cpu: 4 pods × 25% ÷ 50% = 2');
  t.equal(textsAt(55)[1], 'cpu: 4 pods × 55% ÷ 50% = 5, which is close enough to 4');
  t.equal(textsAt(55, { scaleUp: { tolerance: '50m' } })[1], 'cpu: 4 pods × 55% ÷ 50% = 5');
  t.end();
});
