import t from 'tap';
import { sharesOf } from './profile-shares.ts';
import { profileTable } from './profile-table.ts';

const pathOf = (line: number): string => (line < 4 ? 'store/mvcc/key-table.ts' : 'wire/grpc/frames/call.ts');
const node = (id: number, functionName: string, url: string, lineNumber: number) => ({
  id,
  callFrame: { functionName, url, lineNumber, columnNumber: 0 },
});

void t.test('sharesOf assigns self time to subsystems and functions, and ignores idle time', (t) => {
  const profile = {
    nodes: [
      node(1, '(idle)', '', -1),
      node(2, 'find', 'file:///dist/kuorum.cjs', 2),
      node(3, 'answer', 'file:///dist/kuorum.cjs', 5),
      node(4, '(garbage collector)', '', -1),
      node(5, 'writev', '', -1),
    ],
    samples: [1, 2, 3, 4, 5, 1],
    timeDeltas: [0, 500, 200, 100, 100, 100],
  };
  const { busyPercent, rooms, functions } = sharesOf(profile, pathOf);
  t.equal(busyPercent, 50);
  t.strictSame(rooms, [
    { name: 'MVCC', percent: 40 },
    { name: 'HTTP/2 and gRPC', percent: 20 },
    { name: 'garbage collector', percent: 20 },
    { name: 'Node.js, native and the system', percent: 20 },
  ]);
  t.strictSame(functions[0], { name: 'find store/mvcc/key-table.ts', percent: 40 });
  t.end();
});

void t.test('the table has a line for each workload, with the leader’s microseconds by subsystem', (t) => {
  const shares = (rooms: Record<string, number>) => ({
    busyPercent: 90,
    rooms: Object.entries(rooms).map(([name, percent]) => ({ name, percent })),
    functions: [{ name: 'find store/mvcc/key-table.ts', percent: 12.5 }],
  });
  const table = profileTable({
    put: { ...shares({ Raft: 75, MVCC: 25 }), leaderUs: 20, membersUs: 32 },
    get: { ...shares({ MVCC: 50 }), leaderUs: 5, membersUs: 5 },
  });
  t.strictSame(table.split('\n'), [
    '| workload | all members | leader | Raft | MVCC |',
    '| --- | --: | --: | --: | --: |',
    '| put | 32.0 | 20.0 | 15.0 | 5.0 |',
    '| get | 5.0 | 5.0 | 0.0 | 2.5 |',
    '',
    '- **put**: find store/mvcc/key-table.ts 12.5 %',
    '- **get**: find store/mvcc/key-table.ts 12.5 %',
    '',
  ]);
  t.end();
});
