// A fake control loop. `task.userAgent` selects its behaviour.
import { parentPort, workerData } from 'node:worker_threads';

const behaviours = {
  fails: () => {
    throw new Error('a fault of a controller');
  },
  ends: () => process.exit(),
  stops: () => parentPort.once('message', () => process.exit()),
  computes: () => {
    for (;;);
  },
};
behaviours[workerData.userAgent]();
