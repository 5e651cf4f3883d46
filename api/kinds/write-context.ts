import type { User } from '../meta/user.ts';
import type { Features } from '../schema/features.ts';

/** The context of a write request, such as its user and its time. */
export interface WriteContext {
  readonly nowMs: number;
  /** absent if the server itself writes */
  readonly user: User | undefined;
  readonly features: Features;
  /** sends the client a warning, without failing the write */
  readonly warn?: (text: string) => void;
}
