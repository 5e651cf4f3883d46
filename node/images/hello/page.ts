/** Returns the page for browsers. Its color depends on the image's tag, so that a rollout is visible. */
export function helloPage(tag: string): string {
  const sum = Buffer.from(tag).reduce((total, byte) => total + byte, 0);
  // steps of 137.5° (the golden angle) give consecutive tags, such as 1 and 2, clearly different hues
  const hue = tag === 'latest' ? 212 : Math.round(sum * 137.5) % 360;
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Hello from {pod}</title>
<style>
  :root { color-scheme: light dark; --color: hsl(${hue} 70% 45%); }
  body {
    margin: 0; min-height: 100vh; display: grid; place-items: center;
    font: 1.05rem/1.6 system-ui, sans-serif;
    background: linear-gradient(160deg, color-mix(in srgb, var(--color) 22%, Canvas), Canvas 65%);
  }
  main { padding: 2rem; max-width: 40rem; }
  h1 { margin: 0 0 1.5rem; font-size: clamp(2.2rem, 8vw, 4rem); line-height: 1.1; letter-spacing: -0.03em; }
  h1::after { content: ""; display: block; width: 3.5rem; height: 0.35rem; margin-top: 1.25rem; border-radius: 1rem; background: var(--color); }
  dl { display: grid; grid-template-columns: auto 1fr; gap: 0.4rem 1.5rem; margin: 0; }
  dt { opacity: 0.65; }
  dd { margin: 0; font-family: ui-monospace, monospace; overflow-wrap: anywhere; }
</style>
<main>
  <h1>Hello.</h1>
  <dl>
    <dt>Pod</dt><dd>{pod}</dd>
    <dt>Node</dt><dd>{node}</dd>
    <dt>Image</dt><dd>{image}</dd>
  </dl>
</main>
</html>
`;
}
