import { logSpans } from '../../../diagnosis/model/log-colors.ts';

/** A log line in its colours. */
export const LogText = ({ text }: { text: string }) => (
  <>
    {logSpans(text).map(({ text: part, color, isBold }, i) =>
      color === undefined && !isBold ? (
        part
      ) : (
        <span key={i} class={isBold ? 'bold' : undefined} data-color={color}>
          {part}
        </span>
      ),
    )}
  </>
);
