import { messageOf } from '../../../base/message-of.ts';
import type { StatusError } from '../../../api/meta/status.ts';
import type {
  MutatingAdmissionPolicy,
  MutatingAdmissionPolicyBinding,
} from '../../../api/types/admissionregistration-v1.ts';
import type { Authorizer } from '../../authorization/authorizer.ts';
import type { KubeObject } from '../../../api/meta/kube-object.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../../objects/admission-plugin.ts';
import { refusal } from '../admission.ts';
import { Authorization, type Subject } from '../evaluation.ts';
import type { HookSource } from '../manifests/with-manifests.ts';
import { RequestVersions } from '../request-versions.ts';
import { hooksFor, nameOf, type Hook, type Invocation } from './invocations.ts';
import { compileMutatingPolicy, conditionsOf, mutateOnce } from './mutating-program.ts';
import { namespaceFor } from './policy-subject.ts';

type Policy = MutatingAdmissionPolicy & KubeObject;
type Binding = MutatingAdmissionPolicyBinding & KubeObject;

const pluginName = 'MutatingAdmissionPolicy';

const denialMessage = (policy: Policy, binding: Binding | undefined, message: string): string =>
  binding === undefined
    ? `policy "${nameOf(policy)}" denied request: ${message}`
    : `policy '${nameOf(policy)}' with binding '${nameOf(binding)}' denied request: ${message}`;

interface Problem {
  readonly text: string;
  readonly reason: string;
}

/** Creates the error from the first problem, with all problems as causes. */
const policyRefusal = (request: AdmissionRequest, problems: readonly Problem[]): StatusError => {
  const [first] = problems;
  const error = refusal(request, '');
  const { status } = error;
  status.message = first!.text;
  if (first!.reason !== '') status.reason = first!.reason;
  status.details = { ...status.details, causes: problems.map(({ text }) => ({ message: text })) };
  return error;
};

/** Runs a policy with one binding and parameter. Returns an error message, or ''. */
const invoke = async (
  versions: RequestVersions,
  first: Subject,
  authorization: Authorization,
  { policy, binding }: Invocation<Policy, Binding>,
  param: KubeObject | undefined,
): Promise<string> => {
  const { request, shown, namespace } = first;
  const program = compileMutatingPolicy(policy);
  const match = await authorization.settle(() => conditionsOf(program, first, param));
  if ('error' in match) return policy.spec?.failurePolicy === 'Ignore' ? '' : match.error;
  if (!match.matches || request.object === undefined) return '';
  const key = `${pluginName}/${nameOf(policy)}/${nameOf(binding)}/${param?.metadata?.namespace ?? ''}/${param?.metadata?.name ?? ''}`;
  if (request.reinvocation?.skips(key)) return '';
  if (policy.spec?.reinvocationPolicy === 'IfNeeded') request.reinvocation?.mayRunAgain(pluginName, key);
  let problem = '';
  for (const mutation of program.mutations) {
    const latest = await versions.subject(shown, namespace, authorization);
    const result = await authorization.settle(() => mutateOnce(program, mutation, latest, param));
    if ('error' in result) {
      problem ||= result.error;
      continue;
    }
    await versions.replace(shown, result.object);
    // As in Kubernetes, each mutation counts as a change, so an `IfNeeded` policy triggers its own second run.
    request.reinvocation?.changed(pluginName);
  }
  return problem;
};

const resource = 'mutatingadmissionpolicies';

/** The admission plugin for MutatingAdmissionPolicies, which change objects with CEL expressions. */
export const mutatingAdmissionPolicy = (hooksOf: HookSource, authorizer: Authorizer): AdmissionPlugin => ({
  name: pluginName,
  seesConnections: true,
  async mutate(request) {
    const store = hooksOf(request);
    if (store === undefined) return;
    const hooks: Hook<Policy, Binding>[] = await hooksFor(resource, 'mutatingadmissionpolicybindings', request, store);
    if (hooks.length === 0) return;
    request.reinvocation?.begins(pluginName, request.object);
    const namespace = await namespaceFor(request, store);
    const authorization = new Authorization(authorizer, request.user);
    const versions = new RequestVersions(request);
    const problems: Problem[] = [];
    const note = (policy: Policy, binding: Binding | undefined, message: string, reason: string): void => {
      if (policy.spec?.failurePolicy !== 'Ignore')
        problems.push({ text: denialMessage(policy, binding, message), reason });
    };
    for (const hook of hooks) {
      if ('message' in hook) {
        note(hook.policy, hook.binding, hook.message, '');
        continue;
      }
      for (const param of hook.params) {
        const subject = await versions
          .subject(hook.shown, namespace, authorization)
          .catch((error: unknown) =>
            note(hook.policy, undefined, `failed to configure policy: ${messageOf(error)}`, ''),
          );
        if (subject === undefined) break;
        const problem = await invoke(versions, subject, authorization, hook, param);
        if (problem !== '') note(hook.policy, hook.binding, problem, 'Invalid');
      }
    }
    request.reinvocation?.ends(pluginName, request.object);
    if (problems.length > 0) throw policyRefusal(request, problems);
  },
});
