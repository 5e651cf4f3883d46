import t from 'tap';
import { playRealControllers, realControllersMissing } from '../testing/upstream/real-controllers.ts';

t.setTimeout(600_000); // only catches a hang; busy machines are slow

const types = { 'kube-controller-manager': 'json', 'kube-scheduler': 'vnd.kubernetes.protobuf' } as const;
const skip = realControllersMissing;
void t.test(
  'our API server serves the real controllers with JSON, and the real scheduler with protobuf',
  { skip },
  (t) => playRealControllers(t, types),
);
