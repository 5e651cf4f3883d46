#!/usr/bin/env node
// Rebuilds if a source has changed, then runs the bundled command. An installed package already contains dist/. This
// file is CommonJS, because the ES module loader would add 10 ms to each command.
const { accessSync, constants, existsSync } = require('node:fs');
const { dirname, join, resolve } = require('node:path');
const { pathToFileURL } = require('node:url');

if (process.platform === 'win32') {
  refuse('Windows is not supported. Use WSL2 (`wsl --install`), and install Node.js and Kuorum inside it');
}
process.env.UV_THREADPOOL_SIZE ??= '8'; // fsyncs must not queue behind the store's background writes
process.env.GRPC_VERBOSITY ??= 'NONE'; // errors reach the user through our own messages
// temporary paths must stay valid for programs in other working directories
for (const name of ['TMPDIR', 'TMP', 'TEMP']) {
  const folder = process.env[name];
  if (folder && !folder.startsWith('/')) process.env[name] = resolve(folder);
}
const root = dirname(__dirname);
const builder = join(root, 'tools', 'build.mjs');
const { wholeProgram, mayWantHelp, run } = require('./run-bundle.cjs');

function refuse(text) {
  process.stderr.write(`kuorum: ${text}\n`);
  process.exit(1);
}

function canWrite(folder) {
  try {
    accessSync(folder, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

/**
 * Rebuilds a checkout. If dist/ is read-only, uses it even if the sources look newer, as they can in a copied checkout.
 */
async function buildCheckout() {
  const isBuilt = existsSync(wholeProgram);
  if (!canWrite(isBuilt ? dirname(wholeProgram) : root)) {
    if (isBuilt) return;
    refuse(`it is not built, and this user may not write in ${root}. Run \`npm ci\` there as its owner`);
  }
  // a build can take a minute, which would look like a hang
  const notice = setTimeout(() => process.stderr.isTTY && console.error('kuorum: Building the changed sources'), 2000);
  try {
    const { build, isHelpCurrent } = await import(pathToFileURL(builder).href);
    // `kuorum envtest` always builds, because the programs in bin/envtest must start within 20 s
    if (process.argv[2] === 'envtest' || !mayWantHelp(process.argv) || !isHelpCurrent()) await build();
  } catch (error) {
    if (error.code !== 'ERR_MODULE_NOT_FOUND') throw error;
    refuse(`the build tools are not installed. Run \`npm ci\` in ${root}`);
  } finally {
    clearTimeout(notice);
  }
}

const whyNotBuilt = () =>
  existsSync(builder)
    ? `Run \`npm ci\` in ${root}`
    : 'The package was made without its build script, as happens with --ignore-scripts and with package managers that skip ' +
      '`prepack`. Run `npm ci && npm pack` in a clone of Kuorum, and install the resulting .tgz file';

async function main() {
  // the check for changed sources doubles a command's run time; callers that run many commands set KUORUM_NO_BUILD
  if (process.env.KUORUM_NO_BUILD === undefined && existsSync(builder)) await buildCheckout();
  if (!existsSync(wholeProgram)) refuse(`${wholeProgram} is missing. ${whyNotBuilt()}`);
  await run();
}
void main();
