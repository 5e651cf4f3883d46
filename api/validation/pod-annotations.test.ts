import t from 'tap';
import { validateAnnotationsAgainstFields } from './pod-annotations.ts';

void t.test('a profile of an unknown type is not compared with its annotation', async (t) => {
  const annotations = { 'seccomp.security.alpha.kubernetes.io/pod': 'unconfined' };
  for (const type of ['Other', 'constructor']) {
    const spec = { containers: [], securityContext: { seccompProfile: { type } } };
    t.strictSame(validateAnnotationsAgainstFields({ annotations }, spec, 'spec'), [], type);
  }
});
