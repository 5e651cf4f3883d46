/** Runs the etcdctl tests again with newer etcdctl releases. */
process.env['KUORUM_ETCDCTL'] = 'etcdctl-3.6,etcdctl-3.7';
await import('./etcdctl-lock.test.ts');
await import('./etcdctl-commands.test.ts');
await import('./etcdctl-auth.test.ts');
