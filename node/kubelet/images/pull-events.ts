import { systemClock } from '../../../base/clock.ts';
import { imagesFolder } from '../../images/images-folder.ts';
import { pullsUnderWay } from '../../images/pull-progress.ts';
import { nameOf, parseReference } from '../../images/reference.ts';
import { sizeText } from '../../images/size-text.ts';

const eventMs = 15_000;

/**
 * Reports the progress of an image pull every `everyMs`. Returns a function that stops the reports. Progress is known
 * only with Kuorum's own container runtime.
 */
export function reportPullProgress(image: string, report: (message: string) => void, everyMs = eventMs): () => void {
  const checkProgress = async (): Promise<void> => {
    const name = nameOf(parseReference(image));
    const pull = (await pullsUnderWay(imagesFolder())).find((each) => each.name === name);
    if (pull === undefined) return;
    report(`Pulling image "${image}": ${sizeText(pull.receivedBytes)} of ${sizeText(pull.totalBytes)}`);
  };
  // ignore errors such as a malformed image name, which the pull itself reports
  return systemClock.every(everyMs, () => void checkProgress().catch(() => {}));
}
