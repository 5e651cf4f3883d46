/** `npm run sim -- --help`: bundles the simulator and runs it. */
import { spawn } from 'node:child_process';
import { bundleSim } from './bundle.ts';

// A simulation allocates mostly short-lived objects. With a larger young generation, it runs 10% faster
const flags = ['--enable-source-maps', '--max-semi-space-size=64'];
const file = await bundleSim();
const child = spawn(process.execPath, [...flags, file, ...process.argv.slice(2)], { stdio: 'inherit' });
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => child.kill(signal));
child.on('exit', (code, signal) => (process.exitCode = code ?? (signal === null ? 2 : 130)));
