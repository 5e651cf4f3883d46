/** The version of etcd whose API we serve. Clients use it to choose features. */
export const etcdVersion = '3.6.5';
/** The etcd storage version that we report, and write into backups: the oldest etcd that uses this format. */
export const storageVersion = '3.6.0';
