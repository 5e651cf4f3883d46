/** The version of etcd whose API we serve. Clients use it to choose features. */
export const etcdVersion = '3.6.5';
/** The storage version that we report and write into backups. It names the first etcd release with this data format. */
export const storageVersion = '3.6.0';
