import t from 'tap';
import { FakeStore } from '../../testing/fake-context.ts';
import { admissionRequest, admit } from '../testing/admission-request.ts';
import { namespaceLifecycle } from './namespace-lifecycle.ts';

void t.test('NamespaceLifecycle refuses to delete `default` before mutating webhooks run', async (t) => {
  const request = admissionRequest('namespaces', { metadata: { name: 'default' } }, { operation: 'DELETE' });
  await t.rejects(async () => namespaceLifecycle(new FakeStore()).mutate?.(request), {
    message: 'namespaces "default" is forbidden: this namespace may not be deleted',
  });
});

void t.test('NamespaceLifecycle shows the generateName of an object that it refuses', async (t) => {
  const store = new FakeStore();
  await store.ensure('', 'namespaces', { metadata: { name: 'default' }, status: { phase: 'Terminating' } });
  const request = admissionRequest('pods', { metadata: { generateName: 'web-' } });
  await t.rejects(admit(namespaceLifecycle(store), request), {
    message: /^pods "web-" is forbidden/,
    status: { details: { causes: [{ reason: 'NamespaceTerminating' }] } },
  });
});
