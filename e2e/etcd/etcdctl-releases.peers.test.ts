/** The tests of etcdctl again, with newer releases of it. */
process.env['KUORUM_ETCDCTL'] = 'etcdctl-3.6,etcdctl-3.7';
await import('./etcdctl-lock.test.ts');
await import('./etcdctl-commands.test.ts');
await import('./etcdctl-auth.test.ts');
