import { messageOf } from '../../../base/message-of.ts';
import type { StatusError } from '../../../api/meta/status.ts';
import type {
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicyBinding,
} from '../../../api/types/admissionregistration-v1.ts';
import type { Authorizer } from '../../authorization/authorizer.ts';
import type { KubeObject } from '../../../api/meta/kube-object.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../../objects/admission-plugin.ts';
import { refusal } from '../admission.ts';
import { Authorization } from '../evaluation.ts';
import type { HookSource } from '../manifests/with-manifests.ts';
import { RequestVersions } from '../request-versions.ts';
import { hooksFor, nameOf, type Hook, type Invocation } from './invocations.ts';
import { namespaceFor } from './policy-subject.ts';
import { compileValidatingPolicy, validateOnce, type Verdict } from './validating-program.ts';

type Policy = ValidatingAdmissionPolicy & KubeObject;
type Binding = ValidatingAdmissionPolicyBinding & KubeObject;

/** A policy's denial of the request. */
interface Denial {
  readonly policy: Policy;
  readonly binding: Binding | undefined;
  readonly message: string;
  readonly reason: string;
}

const codes: Readonly<Record<string, number>> = {
  Forbidden: 403,
  Unauthorized: 401,
  RequestEntityTooLarge: 413,
  Invalid: 422,
};

/** the maximum number of failed validations that one audit event lists */
const auditedFailuresMax = 50;

const policyRefusal = (request: AdmissionRequest, { policy, binding, message, reason }: Denial): StatusError => {
  const bindingText = binding === undefined ? '' : ` with binding '${nameOf(binding)}'`;
  const text = `ValidatingAdmissionPolicy '${nameOf(policy)}'${bindingText} denied request: ${message}`;
  const error = refusal(request, text);
  const { status } = error;
  status.reason = reason;
  status.code = codes[reason] ?? 422;
  status.details = { ...status.details, causes: [{ message: text }] };
  return error;
};

interface Failure {
  readonly message: string;
  readonly policy: string;
  readonly binding: string;
  readonly expressionIndex: number;
  readonly validationActions: readonly string[];
}

/** Collects the results of a request's policies. */
class Outcome {
  readonly denials: Denial[] = [];
  readonly #failures: Failure[] = [];
  readonly #annotations = new Map<string, string[]>();
  readonly #request: AdmissionRequest;

  constructor(request: AdmissionRequest) {
    this.#request = request;
  }

  /** Denies the request because a policy cannot run, unless its failurePolicy is `Ignore`. */
  cannotRun({ policy, binding }: Hook<Policy, Binding>, message: string): void {
    if (policy.spec?.failurePolicy !== 'Ignore') this.denials.push({ policy, binding, message, reason: 'Invalid' });
  }

  add({ policy, binding }: Invocation<Policy, Binding>, verdict: Verdict): void {
    const actions = binding.spec?.validationActions ?? [];
    for (const [index, { message, reason }] of verdict.failures.entries()) {
      if (message === '') continue;
      for (const action of actions) {
        if (action === 'Deny') this.denials.push({ policy, binding, message, reason });
        else if (action === 'Warn') this.#warn(policy, binding, message);
        else if (action === 'Audit') {
          const expressionIndex = index;
          const names = { policy: nameOf(policy), binding: nameOf(binding) };
          this.#failures.push({ message, ...names, expressionIndex, validationActions: actions });
        }
      }
    }
    for (const { key, value, error } of verdict.annotations) {
      if (error !== '') this.denials.push({ policy, binding, message: error, reason: 'Invalid' });
      else this.#annotate(`${nameOf(policy)}/${key}`, value);
    }
  }

  #warn(policy: Policy, binding: Binding, message: string): void {
    const bindingText = `ValidatingAdmissionPolicy '${nameOf(policy)}' with binding '${nameOf(binding)}'`;
    this.#request.warn?.(`Validation failed for ${bindingText}: ${message}`);
  }

  #annotate(key: string, value: string): void {
    const known = this.#annotations.get(key) ?? [];
    if (!known.includes(value)) this.#annotations.set(key, [...known, value]);
  }

  publish(): void {
    for (const [key, values] of this.#annotations) this.#request.annotate?.(key, values.join(', '));
    if (this.#failures.length === 0) return;
    const text = JSON.stringify(this.#failures.slice(0, auditedFailuresMax));
    this.#request.annotate?.('validation.policy.admission.k8s.io/validation_failure', text);
  }
}

const resource = 'validatingadmissionpolicies';

/** The admission plugin that checks requests against the CEL expressions of matching ValidatingAdmissionPolicies. */
export const validatingAdmissionPolicy = (hooksOf: HookSource, authorizer: Authorizer): AdmissionPlugin => ({
  name: 'ValidatingAdmissionPolicy',
  seesConnections: true,
  async validate(request) {
    const store = hooksOf(request);
    if (store === undefined) return;
    const hooks: Hook<Policy, Binding>[] = await hooksFor(
      resource,
      `validatingadmissionpolicybindings`,
      request,
      store,
    );
    if (hooks.length === 0) return;
    const outcome = new Outcome(request);
    const versions = new RequestVersions(request);
    const authorization = new Authorization(authorizer, request.user);
    const namespace = await namespaceFor(request, store);
    for (const hook of hooks) {
      if ('message' in hook) {
        outcome.cannotRun(hook, hook.message);
        continue;
      }
      const program = compileValidatingPolicy(hook.policy);
      const subject = await versions
        .subject(hook.shown, namespace, authorization)
        .catch((error: unknown) =>
          outcome.cannotRun(hook, `failed to configure binding: failed to convert object version: ${messageOf(error)}`),
        );
      if (subject === undefined) continue;
      for (const param of hook.params) {
        outcome.add(hook, await authorization.settle(() => validateOnce(program, subject, param)));
      }
    }
    outcome.publish();
    const [first] = outcome.denials;
    if (first !== undefined) throw policyRefusal(request, first);
  },
});
