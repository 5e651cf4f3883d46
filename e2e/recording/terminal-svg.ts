import { escapeText } from '../../base/text/html-page.ts';

/** A line of a terminal, with the time at which it appears. */
export interface TimedLine {
  readonly atMs: number;
  /** the text with its colour codes */
  readonly text: string;
}

const columnWidth = 8.4;
const rowHeight = 19;
const margin = 16;
const barHeight = 30;
/** How long the last screen stays before the recording starts again. */
const restMs = 6_000;

/** The CSS classes for the colour codes of `picocolors`. */
const classes: Readonly<Record<string, string>> = {
  '1': 'bold',
  '2': 'dim',
  '31': 'red',
  '32': 'green',
  '33': 'yellow',
  '36': 'cyan',
};
const endsAll: ReadonlySet<string> = new Set(['0', '22', '39', '']);

/** Returns a line as SVG with the terminal's colours. */
export function coloured(text: string, columns: number): string {
  const open: string[] = [];
  let left = columns;
  let svg = '';
  // eslint-disable-next-line no-control-regex -- colour codes start with ESC
  for (const part of text.split(/(\u001b\[[\d;]*m)/)) {
    const codes = part.startsWith('\u001b[') ? part.slice(2, -1).split(';') : undefined;
    if (codes === undefined) {
      const shown = escapeText(part.slice(0, left));
      left -= Math.min(left, part.length);
      if (shown !== '') svg += open.length === 0 ? shown : `<tspan class="${open.join(' ')}">${shown}</tspan>`;
    } else {
      for (const code of codes) {
        const name = classes[code];
        if (endsAll.has(code)) open.length = 0;
        else if (name !== undefined) open.push(name);
      }
    }
  }
  return svg;
}

const style = `
  text { font: 14px ui-monospace, SFMono-Regular, Menlo, Consolas, monospace; fill: #d7dae0; white-space: pre; }
  .bold { font-weight: 700; } .dim { fill: #8b929e; } .red { fill: #ff7b72; } .green { fill: #7ee787; }
  .yellow { fill: #e3b341; } .cyan { fill: #79c0ff; }`;

/**
 * Draws a terminal of `rows` lines as an SVG that is animated with CSS alone.
 * Each line appears at its time, and the screen scrolls. If animations are off, it shows the last screen.
 */
export function terminalSvg(lines: readonly TimedLine[], rows: number, columns: number): string {
  const lastMs = lines.at(-1)?.atMs ?? 0;
  const totalMs = lastMs + restMs;
  const share = (ms: number): string => `${((100 * ms) / totalMs).toFixed(2)}%`;
  const width = columns * columnWidth + 2 * margin;
  const height = rows * rowHeight + 2 * margin + barHeight;
  const scrolls = lines.flatMap(({ atMs }, i) =>
    i < rows ? [] : [`${share(atMs)} { transform: translateY(${-(i - rows + 1) * rowHeight}px); }`],
  );
  const lastScroll = -Math.max(0, lines.length - rows) * rowHeight;
  const appear = lines.map(
    ({ atMs }, i) =>
      `@keyframes l${i} { 0%, ${share(Math.max(0, atMs - 1))} { opacity: 0; } ${share(atMs)}, 100% { opacity: 1; } }`,
  );
  const texts = lines.map(({ text }, i) => {
    const y = barHeight + margin + (i + 0.75) * rowHeight;
    const timing = `animation: l${i} ${totalMs}ms step-end infinite`;
    return `<text x="${margin}" y="${y}" style="${timing}">${coloured(text, columns)}</text>`;
  });
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" role="img" aria-label="A terminal session with Kuorum">
<style>${style}
  .screen { transform: translateY(${lastScroll}px); animation: scroll ${totalMs}ms step-end infinite; }
  @keyframes scroll { 0% { transform: none; } ${scrolls.join(' ')} }
  ${appear.join('\n  ')}
  @media (prefers-reduced-motion: reduce) { .screen, text { animation: none !important; } }
</style>
<rect width="100%" height="100%" rx="8" fill="#16181d"/>
<circle cx="20" cy="17" r="5" fill="#ff5f57"/><circle cx="38" cy="17" r="5" fill="#febc2e"/><circle cx="56" cy="17" r="5" fill="#28c840"/>
<svg x="0" y="${barHeight}" width="${width}" height="${height - barHeight}" viewBox="0 ${barHeight} ${width} ${height - barHeight}">
<g class="screen">
${texts.join('\n')}
</g>
</svg>
</svg>
`;
}
