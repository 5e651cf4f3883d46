import t from 'tap';
import { playRealControllers, realControllersMissing } from '../testing/upstream/real-controllers.ts';

t.setTimeout(600_000); // only catches a hang; busy machines are slow

const types = { 'kube-controller-manager': 'vnd.kubernetes.protobuf', 'kube-scheduler': 'json' } as const;
const skip = realControllersMissing;
void t.test('our API server serves kube-controller-manager in protobuf, and kube-scheduler in JSON', { skip }, (t) =>
  playRealControllers(t, types),
);
