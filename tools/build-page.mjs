// Bundles the dashboard's page into dist/dashboard: a small main chunk, and chunks that load when a view needs them.
import { readFileSync } from 'node:fs';
import { basename, join } from 'node:path';

/** Returns the chunks that main.js imports statically. The page lists them, so that the browser preloads them. */
function preloadedChunks({ outputs }) {
  const main = Object.keys(outputs).find((file) => basename(file) === 'main.js');
  const files = [main];
  for (const file of files) {
    for (const { path, kind } of outputs[file].imports) {
      if (kind === 'import-statement' && !files.includes(path)) files.push(path);
    }
  }
  return files.slice(1).map((file) => basename(file));
}

/** Returns the page's files. `esbuild` is the bundler, which the caller has loaded. */
export async function buildPage(esbuild, root) {
  const source = join(root, 'dashboard', 'page');
  const output = join(root, 'dist', 'dashboard');
  const { metafile, outputFiles } = await esbuild.build({
    entryPoints: ['main.tsx', 'main.css', 'terminal.css'].map((file) => join(source, file)),
    outdir: output,
    write: false,
    bundle: true,
    splitting: true,
    format: 'esm',
    target: ['chrome123', 'firefox120', 'safari17.5'],
    minify: true,
    charset: 'utf8',
    jsx: 'automatic',
    jsxImportSource: 'preact',
    loader: { '.woff2': 'file' },
    assetNames: '[name]',
    chunkNames: '[name]-[hash]',
    legalComments: 'none',
    logLevel: 'warning',
  });
  const links = preloadedChunks(metafile).map((file) => `<link rel="modulepreload" href="${file}" />`);
  const page = readFileSync(join(source, 'index.html'), 'utf8');
  return [
    ...outputFiles,
    { path: join(output, 'icon.svg'), contents: readFileSync(join(source, 'icon.svg')) },
    { path: join(output, 'index.html'), contents: page.replace('</head>', `${links.join('')}</head>`) },
  ];
}
