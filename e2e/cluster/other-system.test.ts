import t from 'tap';
import { onOtherSystem, otherSystemSkipReason } from '../systems/other-system.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow

void t.test(
  "on a mock of a recent Linux with Docker installed, a non-root user runs pods that cannot read the user's files",
  { skip: otherSystemSkipReason() },
  async (t) => {
    const { isRight, output } = await onOtherSystem(['docker', 'habits', 'nft-1.0.9', 'new-mount']);
    t.ok(isRight, 'all steps pass', { output });
    t.match(output, /limits of CPU and memory are not enforced, because/);
    t.notMatch(output, /rules were refused/);
  },
);
