'use strict';
/** Imports a user's module. This file is not bundled, because the bundler turns each import() into require(). */
const { createRequire } = require('node:module');
const { pathToFileURL } = require('node:url');

/** Loads a TypeScript file with the package tsx, for older versions of Node.js that cannot run TypeScript. */
function requireTypeScript(file) {
  for (const from of [file, __filename]) {
    let tsx;
    try {
      tsx = createRequire(from)('tsx/cjs/api');
    } catch {
      continue; // not installed there
    }
    return tsx.require(file, __filename);
  }
  throw new Error(
    `Node.js ${process.version} does not run TypeScript. Use Node.js 22.18 or newer, install the package tsx beside the file, or use a JavaScript file`,
  );
}

module.exports = async (file) => {
  try {
    return await import(pathToFileURL(file).href);
  } catch (error) {
    if (error.code !== 'ERR_UNKNOWN_FILE_EXTENSION') throw error;
  }
  return requireTypeScript(file);
};
