import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { normalizeObject } from '../codec/body.ts';
import { autoscalerFromV1, autoscalerToV1 } from './conversion.ts';

const withAnnotation = (key: string, text: string) => ({
  metadata: { annotations: { [`autoscaling.alpha.kubernetes.io/${key}`]: text } },
  spec: { scaleTargetRef: { kind: 'Deployment', name: 'web' }, maxReplicas: 3 },
});

const target = { kind: 'Service', name: 'web' };
const samples = {
  metrics: [{ type: 'Object', object: { target, metricName: 'hits', targetValue: '5' } }],
  'current-metrics': [{ type: 'Object', object: { target, metricName: 'hits', currentValue: '4' } }],
  conditions: [{ type: 'AbleToScale', status: 'True', lastTransitionTime: null, observedGeneration: 2 }],
  behavior: { ScaleUp: { SelectPolicy: 'Max', Policies: [{ Type: 'Pods', Value: 4, PeriodSeconds: 15 }] } },
};

void t.test('valid annotations survive a conversion to v2 and back', (t) => {
  for (const [key, sample] of Object.entries(samples)) {
    const back = autoscalerToV1(autoscalerFromV1(withAnnotation(key, JSON.stringify(sample))));
    t.has(JSON.parse(back.metadata!.annotations![`autoscaling.alpha.kubernetes.io/${key}`]!), sample, key);
  }
  t.end();
});

void t.test('an annotation of any shape converts to a well-typed object, and back', (t) => {
  const random = seededRandom(1);
  const others = [null, undefined, 1, 1.5, 'x', true, [], [null], {}];
  const damage = (_: string, value: unknown) =>
    random.below(6) === 0 ? structuredClone(others[random.below(others.length)]) : value;
  const v2 = { group: 'autoscaling', version: 'v2', kind: 'HorizontalPodAutoscaler' };
  const failures = [];
  for (let round = 0; round < 500; round++) {
    for (const [key, sample] of Object.entries(samples)) {
      const text = JSON.stringify(sample, damage);
      try {
        autoscalerToV1(normalizeObject(autoscalerFromV1(withAnnotation(key, text)), v2));
      } catch (error) {
        failures.push(`${key} ${text}: ${String(error)}`);
      }
    }
  }
  t.strictSame(failures.slice(0, 5), []);
  t.end();
});

void t.test('the behavior annotation may use the field names of v2', (t) => {
  const behavior = {
    scaleDown: { stabilizationWindowSeconds: 60, policies: [{ type: 'Pods', value: 1, periodSeconds: 15 }] },
  };
  t.strictSame(autoscalerFromV1(withAnnotation('behavior', JSON.stringify(behavior))).spec?.behavior, behavior);
  t.end();
});
