import t from 'tap';
import { LogCorruptionError } from '../../raft/core/errors.ts';
import { CorruptFileError, DiskError, WrongDataDirError } from '../../raft/runtime/disk/disk-error.ts';
import { BackendError } from '../../store/backend/backend.ts';
import { damageIn } from './damage.ts';

void t.test('damageIn recognizes errors about damaged data, even when another error wraps them', (t) => {
  const corrupt = new CorruptFileError('/d/1.wal', 40, 'a record does not match its checksum');
  t.equal(damageIn(corrupt), '/d/1.wal is corrupt at byte 40');
  t.equal(damageIn(new Error('no start', { cause: corrupt })), '/d/1.wal is corrupt at byte 40');
  t.equal(damageIn(new BackendError('corrupt', 'checksum')), 'its database is damaged');
  t.match(damageIn(new LogCorruptionError('the log ends at 7')), /as after a rollback of its disk$/);
  t.end();
});

void t.test('damageIn ignores errors that replacing the member would not fix', (t) => {
  const full = new DiskError('writing', '/d/1.wal', Object.assign(new Error('full'), { code: 'ENOSPC' }));
  const others = [
    new WrongDataDirError('another'),
    new BackendError('newer-format', ''),
    new BackendError('in-use', ''),
  ];
  for (const error of [full, ...others]) t.equal(damageIn(error), undefined, error.name);
  t.end();
});
