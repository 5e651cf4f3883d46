'use strict';
/** Imports a user's module. This file is not bundled, because the bundler turns each import() into require(). */
const { pathToFileURL } = require('node:url');

module.exports = (file) => import(pathToFileURL(file).href);
