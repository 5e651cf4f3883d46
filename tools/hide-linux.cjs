// Hides Linux-only paths by patching node:fs. (Really unmounting /proc would break ps and Node.js itself.)
// like-macos.mjs preloads this file in each Node.js process.
const fs = require('node:fs');
const { syncBuiltinESMExports } = require('node:module');

// also hide the system's bin folders, because Kuorum searches them even if they are not in PATH
const ofLinux = /^\/(proc|sys|dev\/(full|shm|loop)|(usr\/(local\/)?)?s?bin\/(?!(sh|env|node)$))/;
const hidden = (path) => (typeof path === 'string' && ofLinux.test(path) ? `/absent-on-macos${path}` : path);

function hideFrom(functions, name) {
  const original = functions[name];
  if (original !== undefined) functions[name] = (path, ...rest) => original(hidden(path), ...rest);
}

for (const name of ['access', 'exists', 'open', 'readFile', 'readdir', 'readlink', 'stat', 'symlink']) {
  hideFrom(fs, `${name}Sync`);
  hideFrom(fs.promises, name);
}
syncBuiltinESMExports();
Object.defineProperty(process, 'platform', { value: 'darwin' });
