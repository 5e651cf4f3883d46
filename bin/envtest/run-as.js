/** Runs `kuorum COMMAND` with the arguments of this process. */
module.exports = (command) => {
  // envtest kills a program that is not ready after 20 s, and a build can take longer. `kuorum envtest` builds instead
  process.env.KUORUM_NO_BUILD = '1';
  process.argv.splice(2, 0, command);
  require('../kuorum.cjs');
};
