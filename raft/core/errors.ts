/** The requested log position is compacted; only the snapshot covers it. */
export class LogCompactedError extends Error {
  override name = 'LogCompactedError';
}

/** The requested log position is beyond the end of the log. */
export class LogUnavailableError extends Error {
  override name = 'LogUnavailableError';
}

/** The member's log contradicts what it once acknowledged, so its disk lost or changed data. The member must stop. */
export class LogCorruptionError extends Error {
  override name = 'LogCorruptionError';
}

/** The leader contradicts a committed entry, so a majority has lost data, as after a rollback of their disks. */
export class LogConflictError extends LogCorruptionError {
  override name = 'LogConflictError';
}

/** A configuration change that would leave the group in an invalid or unsafe configuration. */
export class ConfChangeError extends Error {
  override name = 'ConfChangeError';
}
