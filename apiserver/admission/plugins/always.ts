import { refusal } from '../admission.ts';
import { type AdmissionPlugin, type AdmissionRequest } from '../../objects/admission-plugin.ts';

/** Does nothing. It exists so that old configurations that enable it still work. */
export const alwaysAdmit: AdmissionPlugin = { name: 'AlwaysAdmit' };

const deny = (request: AdmissionRequest): never => {
  throw refusal(request, 'admission control is denying all modifications');
};

/** Refuses all writes, for tests of clients. */
export const alwaysDeny: AdmissionPlugin = {
  name: 'AlwaysDeny',
  seesConnections: true,
  mutate: deny,
  validate: deny,
};
