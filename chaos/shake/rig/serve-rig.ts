import { messageOf } from '../../../base/message-of.ts';
import { statusAdvice } from '../../../library/apply-objects.ts';
import type { Run } from '../run.ts';
import { Rig } from './rig.ts';
import type { RigOptions } from './rig.ts';
import { Trial } from './trial.ts';
import type { TrialOptions } from './trial.ts';

export type RigRequest = { readonly rig: RigOptions; readonly trial?: TrialOptions };
export type RigAnswer = { readonly run?: Run; readonly error?: string; readonly warnings?: readonly string[] };

/** Runs the trials that the parent process sends, one at a time. The operator and the cluster end with that process. */
export function serveRig(): Promise<never> {
  process.title = 'kuorum shake';
  let starting: Promise<Rig> | undefined;
  let rig: Rig | undefined;
  const warnings = new Set<string>();
  // generated manifests have an empty status
  process.on('warning', ({ name, message }) => {
    if (name === 'KuorumWarning' && !message.endsWith(statusAdvice)) warnings.add(message);
  });
  const answer = async ({ rig: options, trial }: RigRequest): Promise<RigAnswer> => {
    rig = await (starting ??= Rig.start(options));
    return { run: trial && (await new Trial(rig, trial).run()) };
  };
  process.on('message', (request: RigRequest) => {
    void answer(request)
      .catch((error: unknown) => ({ error: messageOf(error) }))
      .then((result) => process.connected && process.send?.({ ...result, warnings: [...warnings] }));
  });
  process.on('exit', () => rig?.operator.kill());
  return new Promise(() => {
    const end = (): void => void Promise.resolve(rig?.stop()).finally(() => process.exit(0));
    for (const event of ['disconnect', 'SIGTERM', 'SIGINT', 'SIGHUP']) process.once(event, end);
  });
}
