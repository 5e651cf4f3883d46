'use strict';
/** Imports a user's module. This file is not bundled, because the bundler turns each import() into require(). */
const { createRequire } = require('node:module');
const { pathToFileURL } = require('node:url');

/** True if Node.js refused the code before running it, as it does for an `enum` or an import without an extension. */
const needsCompiler = (error) =>
  error instanceof SyntaxError || /^ERR_(UNSUPPORTED_|MODULE_NOT_FOUND)/.test(error?.code ?? '');

/** Returns the package tsx, if it is installed beside `file` or in Kuorum's checkout. */
function findTsx(file) {
  for (const from of [file, __filename]) {
    try {
      return createRequire(from)('tsx/cjs/api');
    } catch {
      // not installed there
    }
  }
  return undefined;
}

module.exports = async (file) => {
  try {
    return await import(pathToFileURL(file).href);
  } catch (error) {
    // Node.js gives the place of a syntax error only in the stack's first line
    const place = error instanceof SyntaxError ? /^.+:\d+(?=\n)/.exec(error.stack)?.[0] : undefined;
    if (place !== undefined) error.message = `${place}: ${error.message}`;
    if (!/\.[cm]?ts$/.test(file) || !needsCompiler(error)) throw error;
    const tsx = findTsx(file);
    if (tsx !== undefined) return tsx.require(file, __filename);
    if (error.code === 'ERR_INVALID_TYPESCRIPT_SYNTAX') throw error;
    const advice = 'If Node.js cannot run this TypeScript, install the package tsx beside the file';
    throw new Error(`${error.message}. ${advice}`, { cause: error });
  }
};
