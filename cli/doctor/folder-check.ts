import { once } from 'node:events';
import { statfsSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { nearestExisting } from '../../base/files/nearest-existing.ts';
import { mebibyte } from '../../base/files/read-text.ts';
import { socketPathBytesMax } from '../../base/net/socket-path.ts';
import { messageOf } from '../../base/user-error.ts';
import { machineErrorText } from '../../cluster/process.ts';
import { fault, faultOf, ok, warning, type Finding } from '../../base/system/finding.ts';
import { withTemporaryFolder } from '../../base/files/with-temporary-folder.ts';

const freeMin = 16 * mebibyte;
const freeRecommended = 1024 * mebibyte;

/** Listens on a Unix socket and returns any error. This often fails in a host folder shared with a VM or container. */
async function socketError(path: string): Promise<string | undefined> {
  if (Buffer.byteLength(path) > socketPathBytesMax) return undefined; // Node.js would truncate or refuse the path
  const server = createServer();
  try {
    await once(server.listen(path), 'listening');
    return undefined;
  } catch (error) {
    return messageOf(error);
  } finally {
    server.close();
  }
}

function spaceOf(folder: string): Finding {
  const { bavail, bsize, files, ffree } = statfsSync(folder);
  const free = bavail * bsize;
  const text = `${Math.round(free / mebibyte)} MiB free for ${folder}`;
  const next = 'Free space there (`df -h` shows all disks), or name another folder with --data-dir';
  if (files > 0 && ffree === 0) return fault('disk', `the disk of ${folder} has no free inodes (see \`df -i\`)`, next);
  if (free >= freeRecommended) return ok('disk', text);
  return (free < freeMin ? fault : warning)('disk', text, next);
}

/**
 * Checks that the folder can hold a cluster: creates a subfolder, writes a file and opens a socket.
 * Leaves nothing behind.
 */
export async function checkFolder(dataDir: string): Promise<Finding[]> {
  const place = nearestExisting(dataDir);
  try {
    const problem = await withTemporaryFolder(join(place, '.kuorum-doctor-'), (temporary) => {
      writeFileSync(join(temporary, 'file'), Buffer.alloc(4096, 1), { flush: true });
      return socketError(join(temporary, 's'));
    });
    const folder =
      problem === undefined
        ? ok('folder', `${dataDir} can be written`)
        : fault(
            'folder',
            `the file system of ${place} does not support sockets: ${problem}`,
            'Choose a folder on a local disk with --data-dir',
          );
    return [folder, spaceOf(place)];
  } catch (error) {
    // show the folder's path, not that of the temporary file
    const named = Object.assign(error as NodeJS.ErrnoException, { path: place });
    const folder = faultOf('folder', machineErrorText(named) ?? messageOf(error));
    return named.code === 'ENOSPC' ? [folder, spaceOf(place)] : [folder]; // the disk may lack inodes instead of bytes
  }
}
