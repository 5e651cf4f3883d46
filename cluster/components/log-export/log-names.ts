const prefix = 'audit-';

/** Returns the name under which a replica's audit log is listed next to the components' logs. */
export const auditLogOf = (replica: string): string => `${prefix}${replica}`;
export const isAuditLog = (name: string): boolean => name.startsWith(prefix);
