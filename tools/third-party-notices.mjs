// Writes dist/THIRD-PARTY-NOTICES.txt.
// Bundling strips the licence comments of packages, so we ship their licences in that file instead.
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';

/** These licences require only attribution. Read the terms of any other licence before you add it. */
const knownLicences = new Set(['0BSD', 'Apache-2.0', 'BSD-2-Clause', 'BSD-3-Clause', 'ISC', 'MIT', 'OFL-1.1']);

const licenceFile = /^(licen[sc]e|copying|copyright|notice)/i;

/** The licence files of C++ libraries in a package's native code. For a source file, we take its opening comments. */
const nativeLicences = {
  bcrypt: ['src/blowfish.cc', 'src/bcrypt.cc'],
  'classic-level': ['deps/leveldb/leveldb-1.20/LICENSE', 'deps/snappy/snappy/COPYING'],
};

/** `node_modules/a/node_modules/@b/c/index.js` → `node_modules/a/node_modules/@b/c` */
const packageFolder = (file) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(file)?.[0];

/** True if `knownLicences` has every licence in an SPDX expression, such as `(Apache-2.0 AND BSD-3-Clause)`. */
const isKnown = (licence) =>
  typeof licence === 'string' &&
  licence
    .replace(/[()]/g, '')
    .split(/ (?:AND|OR) /)
    .every((name) => knownLicences.has(name));

function licenceText(file) {
  const text = readFileSync(file, 'utf8').replaceAll('\r\n', '\n');
  return (file.endsWith('.cc') ? text.slice(0, text.indexOf('*/', text.indexOf('Copyright')) + 2) : text).trim();
}

function noticeOf(folder) {
  const { name, version, license, author } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  const title = `${name} ${version}`;
  if (!isKnown(license))
    throw new Error(`${title} has the licence ${JSON.stringify(license)}, unknown to tools/third-party-notices.mjs`);
  const files = [...readdirSync(folder).filter((file) => licenceFile.test(file)), ...(nativeLicences[name] ?? [])];
  const texts = files.map((file) => licenceText(join(folder, file)));
  if (texts.length === 0) texts.push(`By ${author?.name ?? author ?? 'its authors'}. The package has no licence file.`);
  return [`${title} (${license})`, ...texts].join('\n\n');
}

/**
 * Returns the licence notices for the bundled `files`, whose paths are relative to `root`. Throws if a package has an
 * unknown licence.
 */
export function thirdPartyNotices(root, files) {
  const folders = new Set(files.map(packageFolder).filter((folder) => folder !== undefined));
  const notices = new Set([...folders].map((folder) => noticeOf(join(root, folder))));
  const opening = `${readFileSync(join(root, 'NOTICE'), 'utf8')}\nThe files in this folder contain these ${notices.size} packages.`;
  return `${[opening, ...[...notices].sort((a, b) => (a < b ? -1 : 1))].join(`\n\n${'='.repeat(80)}\n`)}\n`;
}
