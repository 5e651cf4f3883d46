/** How Kuorum's processes start and end. Every command and the library load this module, so keep its imports few. */
export {
  type AdmitKeys,
  type ComponentOptions,
  type ComponentSettings,
  type FlagChecker,
  type FlagReader,
  type Flags,
  componentOptionsOf,
  componentOptionsVariable,
} from './components/component-options.ts';
export { newIdentity } from './components/control-loops/new-identity.ts';
export { readableErrorText, machineErrorText } from './processes/lifecycle/machine-error.ts';
export { type Part, exitOnUncaughtError, runUntilSignal } from './processes/lifecycle/process-life.ts';
export { componentEnvironment } from './processes/component-environment.ts';
export { exitMessage } from './processes/exit-message.ts';
