import t from 'tap';
import { nameOf, parseReference } from '../images/reference.ts';
import { normalizedReference } from './image-store.ts';

void t.test('simulated and real nodes give an image the same full name', async (t) => {
  const digest = `@sha256:${'0'.repeat(64)}`;
  for (const host of ['', 'docker.io/', 'index.docker.io/', 'localhost/', 'MyRegistry/', 'host:5000/'])
    for (const rest of ['a', 'a/b', 'a:1', `a${digest}`, `a/b:1${digest}`])
      t.equal(normalizedReference(host + rest), nameOf(parseReference(host + rest)));
});
