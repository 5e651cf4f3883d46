/** Decodes percent-encoding. Like Kubernetes and gRPC, returns text with an invalid escape unchanged. */
export function percentDecoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
