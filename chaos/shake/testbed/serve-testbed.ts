import { messageOf } from '../../../base/message-of.ts';
import { endSignals } from '../../../base/system/end-signals.ts';
import { statusAdvice } from '../../../library/apply-objects.ts';
import type { Run } from '../run.ts';
import { Testbed, type TestbedOptions } from './testbed.ts';
import { Experiment, type ExperimentOptions } from './experiment.ts';

export type TestbedRequest = { readonly testbed: TestbedOptions; readonly experiment?: ExperimentOptions };
export type TestbedAnswer = { readonly run?: Run; readonly error?: string; readonly warnings?: readonly string[] };

/**
 * Runs the experiments that the parent process sends, one at a time. The operator and the cluster end when the parent
 * exits.
 */
export function serveTestbed(): Promise<never> {
  process.title = 'kuorum shake';
  let starting: Promise<Testbed> | undefined;
  let testbed: Testbed | undefined;
  const warnings = new Set<string>();
  // ignore the warning about `status` in a manifest, because generated manifests often have an empty `status`
  process.on('warning', ({ name, message }) => {
    if (name === 'KuorumWarning' && !message.endsWith(statusAdvice)) warnings.add(message);
  });
  const answer = async ({ testbed: options, experiment }: TestbedRequest): Promise<TestbedAnswer> => {
    testbed = await (starting ??= Testbed.start(options));
    return { run: experiment && (await new Experiment(testbed, experiment).run()) };
  };
  process.on('message', (request: TestbedRequest) => {
    void answer(request)
      .catch((error: unknown) => ({ error: messageOf(error) }))
      .then((result) => process.connected && process.send?.({ ...result, warnings: [...warnings] }));
  });
  process.on('exit', () => testbed?.operator.kill());
  return new Promise(() => {
    const end = (): void => void Promise.resolve(testbed?.stop()).finally(() => process.exit(0));
    for (const event of ['disconnect', ...endSignals]) process.once(event, end);
  });
}
