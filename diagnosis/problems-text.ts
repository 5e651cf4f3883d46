import { systemClock } from '../base/clock.ts';
import { abbreviated } from '../base/text/abbreviated.ts';
import type { KubeClient } from '../client/types.ts';
import { diagnose, type Scope } from './diagnosis.ts';
import { findingTexts } from './finding-text.ts';
import type { Reading } from './read-cluster.ts';

const shownMax = 5;

/** Returns the cluster's worst problems as text, to print when a user's test fails; '' if there are none. */
export async function problemsText(client: KubeClient, reading: Reading, scope: Scope): Promise<string> {
  const nowMs = systemClock.nowMs();
  const { problems, notes } = await diagnose(client, reading, scope, nowMs);
  // include the notes about suspicious settings, because such a setting may be why the test has failed
  const findings = [...problems, ...notes.filter(({ isGuess }) => isGuess || scope.uid !== undefined)];
  return abbreviated(findingTexts(findings, nowMs), shownMax).join('\n');
}
