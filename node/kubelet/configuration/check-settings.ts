import { goDurationText } from '../../../base/time/go-duration.ts';
import { ConfigurationError } from './field-kinds.ts';
import type { KubeletSettings } from './fields.ts';

/** Checks the constraints between settings, as Kubernetes' kubelet does. */
export function checkSettings(settings: KubeletSettings): void {
  const { imageGCLowThresholdPercent: low, imageGCHighThresholdPercent: high } = settings;
  if (low >= high) {
    throw new ConfigurationError(
      `imageGCLowThresholdPercent ${low} must be less than imageGCHighThresholdPercent ${high}`,
    );
  }
  const { imageMinimumGCAge: young, imageMaximumGCAge: old } = settings;
  if (old > 0 && old <= young) {
    throw new ConfigurationError(
      `imageMaximumGCAge ${goDurationText(old)} must be greater than imageMinimumGCAge ${goDurationText(young)}`,
    );
  }
  const { shutdownGracePeriod: whole, shutdownGracePeriodCriticalPods: critical } = settings;
  if (critical > whole) {
    throw new ConfigurationError(
      `shutdownGracePeriodCriticalPods ${goDurationText(critical)} must be <= shutdownGracePeriod ${goDurationText(whole)}`,
    );
  }
  if (settings.shutdownGracePeriodByPodPriority.length > 0 && whole > 0) {
    throw new ConfigurationError('shutdownGracePeriodByPodPriority and shutdownGracePeriod cannot be set together');
  }
  const restartMs = settings['crashLoopBackOff.maxContainerRestartPeriod'];
  if (restartMs < 1000 || restartMs > 300_000) {
    throw new ConfigurationError(
      `crashLoopBackOff.maxContainerRestartPeriod ${goDurationText(restartMs)} must be between 1s and 300s`,
    );
  }
  const wrong = settings.enforceNodeAllocatable.filter((name) => name !== 'pods' && name !== 'none');
  if (wrong.length > 0) {
    throw new ConfigurationError(`enforceNodeAllocatable: ${wrong.join(', ')} is not supported by this kubelet`);
  }
}
