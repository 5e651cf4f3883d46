import type { YamlLine } from '../../../diagnosis/model/evidence.ts';

/** Splits `- name: web` into its parts, to colour the key. */
const keyPattern = /^(\s*(?:- )*)("[^"]+"|[^\s:"'#][^:]*?)(:)(?= |$)(.*)$/;

function LineText({ text }: { text: string }) {
  const [, indent, key, colon, value] = keyPattern.exec(text) ?? [];
  if (key === undefined) return <>{text}</>;
  return (
    <>
      {indent}
      <b>{key}</b>
      {colon}
      {value}
    </>
  );
}

export const YamlLines = ({ lines, label }: { lines: readonly YamlLine[]; label: string }) => (
  <pre class="yaml" tabIndex={0} aria-label={label}>
    {lines.map(({ number, text, isMarked }) => (
      <span key={number} class={isMarked ? 'marked' : undefined} data-number={number}>
        <LineText text={text} />
        {'\n'}
      </span>
    ))}
  </pre>
);
