import t from 'tap';
import type { LabelMatcher } from '../../../api/meta/labels.ts';
import { autoscalerCause } from './scaling-causes.ts';

const target = { type: 'Utilization' };
const web = { name: 'web', resources: { requests: { cpu: '1' } } };
const pods = [
  { metadata: { labels: { app: 'other' } }, spec: { containers: [{ name: 'other' }] } },
  {
    metadata: { labels: { app: 'web' } },
    spec: { containers: [web], initContainers: [{ name: 'proxy', restartPolicy: 'Always' }] },
  },
];

function lackingOf(kind: string, selector: object, metric: object): string | undefined {
  const cluster = {
    knows: () => true,
    has: () => true,
    links: () => [{ name: 'web', namespace: 'd' }],
    get: () => ({ kind, metadata: { name: 'web' }, spec: { selector } }),
    pods: (_: string, matcher: LabelMatcher) => pods.filter(({ metadata }) => matcher.matches(metadata.labels)),
  };
  const spec = { scaleTargetRef: { kind, name: 'web' }, metrics: [metric] };
  const conditions = [{ type: 'ScalingActive', status: 'False', reason: 'FailedGetResourceMetric', message: '' }];
  const cause = autoscalerCause(
    { metadata: { namespace: 'd' }, spec, status: { conditions } } as never,
    cluster as never,
  );
  return /container (\w+) has no cpu request/.exec(cause?.what ?? '')?.[1];
}

void t.test('a missing request is found among the containers that the autoscaler measures', (t) => {
  const labels = { app: 'web' };
  for (const [kind, selector] of [
    ['Deployment', { matchLabels: labels }],
    ['ReplicationController', labels],
  ] as const) {
    t.equal(lackingOf(kind, selector, { resource: { name: 'cpu', target } }), 'proxy', kind);
    t.equal(lackingOf(kind, selector, { containerResource: { name: 'cpu', container: 'proxy', target } }), 'proxy');
    t.equal(lackingOf(kind, selector, { containerResource: { name: 'cpu', container: 'web', target } }), undefined);
  }
  t.end();
});
