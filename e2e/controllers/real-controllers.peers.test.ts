import t from 'tap';
import { playRealControllers, realControllersMissing } from '../testing/upstream/real-controllers.ts';

t.setTimeout(600_000); // only catches a hang; busy machines are slow

const types = { 'kube-controller-manager': 'json', 'kube-scheduler': 'vnd.kubernetes.protobuf' } as const;
const skip = realControllersMissing;
void t.test('the real controllers speak JSON with our API server, and the real scheduler protobuf', { skip }, (t) =>
  playRealControllers(t, types),
);
