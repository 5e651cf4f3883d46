import { BackupFile } from '../../store/etcd/backup/backup-file.ts';

/** Opens a snapshot file, calls `use`, and closes the file. */
export async function withBackup<T>(
  file: string,
  use: (backup: BackupFile) => T | Promise<T>,
  options?: Parameters<typeof BackupFile.open>[1],
): Promise<T> {
  const backup = await BackupFile.open(file, options);
  try {
    return await use(backup);
  } finally {
    backup.close();
  }
}
