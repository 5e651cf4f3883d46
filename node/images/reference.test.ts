import t from 'tap';
import { nameOf, parseReference } from './reference.ts';

const digest = `sha256:${'0a'.repeat(32)}`;

void t.test('parseReference adds the default registry and tag, as Docker does', async (t) => {
  const cases = {
    nginx: 'docker.io/library/nginx:latest',
    'nginx:1.27': 'docker.io/library/nginx:1.27',
    'grafana/loki': 'docker.io/grafana/loki:latest',
    'index.docker.io/nginx': 'docker.io/library/nginx:latest',
    'localhost/app': 'localhost/app:latest',
    'localhost:5000/a/b__c:v1': 'localhost:5000/a/b__c:v1',
    '[::1]:5000/app': '[::1]:5000/app:latest',
    'registry.k8s.io/pause:3.10': 'registry.k8s.io/pause:3.10',
    [`nginx@${digest}`]: `docker.io/library/nginx@${digest}`,
    [`nginx:1.27@${digest}`]: `docker.io/library/nginx@${digest}`,
  };
  for (const [reference, name] of Object.entries(cases)) t.equal(nameOf(parseReference(reference)), name, reference);
});

void t.test('parseReference refuses invalid names', async (t) => {
  const cases = [
    '',
    'Nginx',
    'a//b',
    '/a',
    'a/',
    'a:',
    'a:b:c',
    '../etc/passwd',
    'host.io/../x',
    'a b',
    'a@sha256:12',
    'a:x@',
    '-a',
    `a/${'b'.repeat(300)}`,
  ];
  for (const reference of cases)
    t.throws(() => parseReference(reference), { code: 'invalid', message: /not an image name/ }, reference);
});
