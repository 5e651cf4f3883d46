export type ImageErrorCode =
  /** no such image, tag, blob or file */
  | 'not-found'
  /** the credentials for the registry are missing or wrong */
  | 'unauthorized'
  /** a temporary failure, so the request may succeed later */
  | 'unavailable'
  /** a malformed name, archive, manifest or layer */
  | 'invalid'
  /** the image exists, but not for this machine's platform */
  | 'no-platform'
  /** larger than the store accepts */
  | 'too-large'
  /** the disk is full */
  | 'no-space';

/** The only error type of the image store. Its message is shown to users. */
export class ImageError extends Error {
  readonly code: ImageErrorCode;

  constructor(code: ImageErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = 'ImageError';
    this.code = code;
  }
}

/** Converts a disk-full error to an ImageError that names the store's folder, and returns other errors unchanged. */
export function asImageError(error: unknown, store: string): unknown {
  const { code, message } = error as NodeJS.ErrnoException;
  if (code !== 'ENOSPC' && code !== 'EDQUOT') return error;
  return new ImageError('no-space', `no space left for images in ${store}: ${message}`, { cause: error });
}

export function ignoreNoSpace(error: unknown): void {
  if (!(error instanceof ImageError && error.code === 'no-space')) throw error;
}
