/**
 * Checks that leaders, heartbeats and connections remain stable under load:
 *
 *   npm run bench:steadiness                 a store whose disks are sometimes slow: see store-steadiness.ts
 *   npm run bench:steadiness -- --cluster    event loops of a whole cluster: see cluster-steadiness.ts
 */
import process from 'node:process';

const cluster = process.argv.indexOf('--cluster');
if (cluster === -1) await import('../store/store-steadiness.ts');
else {
  process.argv.splice(cluster, 1);
  await import('./cluster-steadiness.ts');
}
