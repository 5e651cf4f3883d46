import type { AdmissionPlugin } from '../objects/admission-plugin.ts';
import { resourceRequest } from '../request/request-info.ts';
import type { EscalationGuard } from './escalation-guard.ts';

/** Runs the EscalationGuard as an admission plugin. It ignores the server's own writes, which have no user. */
export const escalationAdmission = (guard: EscalationGuard): AdmissionPlugin => ({
  name: 'RBACEscalation',
  async validate({ operation, entry, namespace, name, object, old, user, verb = '' }) {
    if (operation === 'DELETE' || object === undefined || user === undefined) return;
    const { group, version, resource } = entry.info;
    // the URL of a POST names no object, so rules with resourceNames do not apply
    const info = resourceRequest(verb, { group, version, resource, namespace, name: verb === 'create' ? '' : name });
    await guard.check(user, info, object, old);
  },
});
