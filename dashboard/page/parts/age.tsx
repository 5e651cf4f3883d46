import { useComputed } from '@preact/signals';
import { ageText } from '../../../diagnosis/model/age.ts';
import { nowMs } from '../now.ts';

/** The browser takes 20 ms to format its first date, so we set the tooltip only on hover. */
const nameTime = ({ currentTarget }: { currentTarget: HTMLTimeElement }): void => {
  currentTarget.title = new Date(currentTarget.dateTime).toLocaleString();
};

/** The time since an RFC 3339 time. Only this text is drawn again each second. */
export function Age({ since }: { since: string }) {
  const text = useComputed(() => ageText(nowMs.value - Date.parse(since)));
  // conditions of custom resources and columns of the type `date` can hold any value
  if (Number.isNaN(Date.parse(since))) return null;
  return (
    <time dateTime={since} onMouseEnter={nameTime}>
      {text}
    </time>
  );
}
