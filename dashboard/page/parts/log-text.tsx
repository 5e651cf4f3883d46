import { logSpans } from '../../../diagnosis/model/log-colors.ts';

/** A log line, coloured according to its ANSI escape codes. */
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
