const prefix = 'audit-';

/** Returns the name of a replica's audit log among the logs of the components. */
export const auditLogOf = (replica: string): string => `${prefix}${replica}`;
export const isAuditLog = (name: string): boolean => name.startsWith(prefix);
