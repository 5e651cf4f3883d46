import { resolve } from 'node:path';
import { print } from '../../base/print.ts';
import { loadState } from '../../cluster/files.ts';
import { recordCluster } from '../recording/record-cluster.ts';

export async function record(dataDir: string, file: string): Promise<void> {
  await recordCluster(loadState(dataDir), resolve(file));
  print(`Recorded the cluster with its history and logs in ${file}. The file contains the cluster's Secrets`);
}
