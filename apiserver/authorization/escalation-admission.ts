import type { AdmissionPlugin } from '../objects/admission-plugin.ts';
import type { EscalationGuard } from './escalation-guard.ts';

/** Runs the guard in admission. It ignores the server's own writes, which have no user. */
export const escalationAdmission = (guard: EscalationGuard): AdmissionPlugin => ({
  name: 'RBACEscalation',
  async validate({ operation, entry, namespace, name, object, old, user }) {
    if (operation === 'DELETE' || object === undefined || user === undefined) return;
    const { group, version, resource } = entry.info;
    const verb = operation === 'CREATE' ? 'create' : 'update';
    const info = {
      isResourceRequest: true,
      verb,
      path: '',
      group,
      version,
      resource,
      subresource: '',
      namespace,
      name,
    };
    await guard.check(user, info, object, old);
  },
});
