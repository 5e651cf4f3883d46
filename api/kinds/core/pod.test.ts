import t from 'tap';
import { startTestServer } from '../../../testing/api-server.ts';
import type { Pod, PodAffinityTerm } from '../../types/core-v1.ts';
import { errorsOfNew, gvkOf, podWith } from '../testing/complete-object.ts';

const path = '/api/v1/namespaces/default/pods';

void t.test('matchLabelKeys and mismatchLabelKeys of affinity terms become part of their selectors', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const { admin } = server;
  await admin.request('POST', '/api/v1/namespaces/default/serviceaccounts', {
    body: { metadata: { name: 'default' } },
  });
  const pod = (name: string, term: Partial<PodAffinityTerm>): object => {
    const whole = { topologyKey: 'zone', ...term };
    return {
      metadata: { name, labels: { hash: '1', tenant: 'a' } },
      spec: {
        containers: [{ name: 'c', image: 'i' }],
        affinity: {
          podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [whole] },
          podAntiAffinity: {
            preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, podAffinityTerm: whole }],
          },
        },
      },
    };
  };
  const keys = { matchLabelKeys: ['hash', 'absent'], mismatchLabelKeys: ['tenant'] };
  const made = await admin.request('POST', path, { body: pod('p', { ...keys, labelSelector: {} }) });
  t.equal(made.status, 201, made.text);
  const { podAffinity, podAntiAffinity } = (made.json as Pod).spec?.affinity ?? {};
  const merged = {
    ...keys,
    topologyKey: 'zone',
    labelSelector: {
      matchExpressions: [
        { key: 'hash', operator: 'In', values: ['1'] },
        { key: 'tenant', operator: 'NotIn', values: ['a'] },
      ],
    },
  };
  t.strictSame(podAffinity?.requiredDuringSchedulingIgnoredDuringExecution, [merged]);
  t.strictSame(podAntiAffinity?.preferredDuringSchedulingIgnoredDuringExecution?.[0]?.podAffinityTerm, merged);
  const relabeled = { ...made.json, metadata: { ...made.json.metadata, labels: { hash: '2' } } };
  const changed = await admin.request('PUT', `${path}/p`, { body: relabeled });
  t.equal(changed.status, 200, 'the pod with merged selectors passes validation on update');
  t.strictSame((changed.json as Pod).spec, (made.json as Pod).spec, 'the update does not merge the keys again');

  const labelSelector = { matchLabels: { hash: '1' } };
  const refused = await admin.request('POST', path, { body: pod('twice', { ...keys, labelSelector }) });
  t.equal(refused.status, 422);
  t.match(
    refused.json['message'],
    /\[0\]\[0\]: Invalid value: "hash": exists in both matchLabelKeys and labelSelector/,
  );
});

void t.test('a spread constraint is valid after Kubernetes has merged its matchLabelKeys into the selector', (t) => {
  const constraint = { maxSkew: 1, topologyKey: 'zone', whenUnsatisfiable: 'DoNotSchedule', matchLabelKeys: ['hash'] };
  const errorsWith = (labelSelector: object): string[] =>
    errorsOfNew(gvkOf('Pod'), podWith({ topologySpreadConstraints: [{ ...constraint, labelSelector }] }));
  const matchExpressions = [{ key: 'hash', operator: 'In', values: ['1'] }];
  t.strictSame(errorsWith({ matchExpressions }), []);
  t.strictSame(errorsWith({ matchExpressions, matchLabels: { hash: '1' } }), [
    'spec.topologySpreadConstraints[0][0]: Invalid value: "hash": exists in both matchLabelKeys and labelSelector',
  ]);
  t.end();
});

void t.test('a status update keeps the fields that older clients omit', async (t) => {
  const server = await startTestServer();
  t.teardown(() => server.stop());
  const { admin } = server;
  const metadata = { name: 'default' };
  await admin.request('POST', '/api/v1/namespaces/default/serviceaccounts', { body: { metadata } });
  const spec = {
    containers: [{ name: 'c', image: 'i' }],
    resourceClaims: [{ name: 'gpu', resourceClaimTemplateName: 't' }],
  };
  await admin.request('POST', path, { body: { metadata, spec } });
  const ready = { type: 'Ready', status: 'True' };
  const status = {
    qosClass: 'BestEffort',
    observedGeneration: 1,
    conditions: [{ ...ready, observedGeneration: 1 }],
    resourceClaimStatuses: [{ name: 'gpu', resourceClaimName: 'gpu-1' }],
  };
  for (const sent of [status, { conditions: [ready] }]) {
    const { json } = await admin.request('PUT', `${path}/default/status`, { body: { metadata, spec, status: sent } });
    t.hasStrict((json as Pod).status, status);
  }
});
