// Hides Linux-only paths from node:fs, because unmounting /proc would also break ps and Node.js itself. Each Node.js
// process of like-macos.mjs loads this file first.
const fs = require('node:fs');
const { syncBuiltinESMExports } = require('node:module');

// Kuorum looks for programs in the system's folders too, whatever the PATH is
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
