import t from 'tap';
import type tap from 'tap';
import { keyBytes } from '../mvcc/key-name.ts';
import type { RequestOp, TxnRequest } from '../mvcc/types.ts';
import { Access } from './access.ts';
import { AuthStore } from './auth-store.ts';
import { AuthError, permissionType } from './types.ts';

const b = keyBytes;
const noBytes = new Uint8Array(0);

/**
 * User `u` may read key `r`, write key `w`, and read and write key `rw`. Root may do everything.
 * Lease 1 has the key `w`, lease 2 has `w` and `x`, and lease 3 has none.
 */
function setUp(user = 'u'): Access {
  const store = new AuthStore();
  for (const name of ['root', 'u']) store.userAdd({ name, password: () => noBytes, noPassword: false });
  store.userGrantRole('root', 'root');
  store.roleAdd('role');
  const grants = { r: permissionType.read, w: permissionType.write, rw: permissionType.readWrite };
  for (const [key, permType] of Object.entries(grants)) {
    store.roleGrantPermission('role', { permType, key: b(key), rangeEnd: noBytes });
  }
  store.userGrantRole('u', 'role');
  store.enable();
  const leases = new Map([
    [1n, { keys: new Set(['w']) }],
    [2n, { keys: new Set(['w', 'x']) }],
    [3n, { keys: new Set<string>() }],
  ]);
  return new Access(store, leases, { user, revision: store.revision });
}

const range = (key: string): RequestOp => ({ requestRange: { key: b(key) } });
const put = (key: string, more = {}): RequestOp => ({ requestPut: { key: b(key), value: noBytes, ...more } });
const remove = (key: string, more = {}): RequestOp => ({ requestDeleteRange: { key: b(key), ...more } });
const txn = (success: RequestOp[] = [], failure: RequestOp[] = [], compare: string[] = []): TxnRequest => ({
  compare: compare.map((key) => ({ key: b(key), result: 0, target: 0 })),
  success,
  failure,
});
const nested = (inner: TxnRequest): RequestOp => ({ requestTxn: inner });

const operations: readonly [name: string, op: RequestOp, allowed: boolean][] = [
  ['reads a readable key', range('r'), true],
  ['reads a write-only key', range('w'), false],
  ['puts a writable key', put('w'), true],
  ['puts a read-only key', put('r'), false],
  ['puts a write-only key with prevKv', put('w', { prevKv: true }), false],
  ['puts a read-write key with prevKv', put('rw', { prevKv: true }), true],
  ['puts with a lease whose keys it may write', put('w', { lease: 1n }), true],
  ['puts with a lease that holds a key it may not write', put('w', { lease: 2n }), false],
  ['puts with a lease that has no keys', put('w', { lease: 3n }), true],
  ['puts with a lease that does not exist', put('w', { lease: 9n }), true],
  ['deletes a writable key', remove('w'), true],
  ['deletes a read-only key', remove('r'), false],
  ['deletes a write-only key with prevKv', remove('w', { prevKv: true }), false],
  ['deletes a read-write key with prevKv', remove('rw', { prevKv: true }), true],
  ['deletes a range', remove('w', { rangeEnd: b('x') }), false],
];

function single(access: Access, op: RequestOp): void {
  if (op.requestRange) access.range(op.requestRange);
  if (op.requestPut) access.put(op.requestPut);
  if (op.requestDeleteRange) access.deleteRange(op.requestDeleteRange);
}

const denied = { message: 'permission-denied' };
for (const [name, op, allowed] of operations) {
  const check = (t: Pick<typeof tap, 'throws' | 'doesNotThrow'>, what: string, action: () => void): void => {
    if (allowed) t.doesNotThrow(action, what);
    else t.throws(action, denied, what);
  };
  void t.test(`a user ${name}: ${allowed ? 'permitted' : 'denied'}, alone and in a transaction`, (t) => {
    const access = setUp();
    check(t, 'alone', () => single(access, op));
    check(t, 'in the branch taken', () => access.txn(txn([op])));
    check(t, 'in the other branch', () => access.txn(txn([], [op])));
    t.doesNotThrow(() => setUp('root').txn(txn([op])), 'root is permitted');
    t.end();
  });
  void t.test(`CVE-2026-33343: in nested transactions a user ${name}: ${allowed ? 'permitted' : 'denied'}`, (t) => {
    const access = setUp();
    const nestings: Record<string, TxnRequest> = {
      'outer success, inner success': txn([nested(txn([op]))]),
      'outer success, inner failure': txn([nested(txn([], [op]))]),
      'outer failure, inner success': txn([], [nested(txn([op]))]),
      'three deep, after other operations': txn([range('r'), nested(txn([], [put('w'), nested(txn([], [op]))]))]),
    };
    for (const [place, request] of Object.entries(nestings)) check(t, place, () => access.txn(request));
    t.end();
  });
}

void t.test('CVE-2026-33343: a comparison needs read permission, in nested transactions too', (t) => {
  const access = setUp();
  t.doesNotThrow(() => access.txn(txn([], [], ['r'])));
  t.throws(() => access.txn(txn([], [], ['w'])), denied);
  t.throws(() => access.txn(txn([nested(txn([], [], ['w']))])), denied);
  t.end();
});

void t.test('leaseKeys requires the permission for every key of the lease', (t) => {
  t.doesNotThrow(() => setUp().leaseKeys(1n, 'write'));
  t.throws(() => setUp().leaseKeys(1n, 'read'), denied);
  t.throws(() => setUp().leaseKeys(2n, 'write'), denied);
  t.doesNotThrow(() => setUp('root').leaseKeys(2n, 'write'));
  t.throws(() => setUp('').leaseKeys(2n, 'write'), AuthError);
  t.end();
});
