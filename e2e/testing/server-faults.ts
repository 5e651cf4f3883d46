/**
 * If a real Kubernetes component logs one of these messages, our API server has a bug. A race or a slow response cannot
 * cause them.
 */
const faults: readonly (readonly [fault: string, text: RegExp])[] = [
  ['panic', /\bpanic\b|runtime error:/i],
  ['unsupported media type', /unsupported media type|unable to respond with a content type|in an unknown format/i],
  ['unknown field', /unknown field/],
  ['missing resource or verb', /could not find the requested resource|no matches for kind|does not allow this method/],
  ['built-in role refused', /is forbidden: User "/],
  ['credentials refused', /\bUnauthorized\b|asked for the client to provide credentials/],
  // the lookahead skips a harmless race: a new finalizer is refused if another controller has just deleted the object
  ['valid object refused', / is invalid: (?!.*no new finalizers can be added)|server rejected our request/],
  ['watch ended at once', /very short watch/],
  ['unreadable watch event', /Unable to understand watch event|watch event object had type/],
  ['unreadable body', /\bproto: |cannot unmarshal|invalid character|unexpected end of JSON|no kind ".*" is registered/],
  ['internal error', /Internal error occurred/],
];

/** Picks the logged errors (`complaints`) that prove a bug in our API server, and prefixes each with its category. */
export const serverFaults = (complaints: readonly string[]): readonly string[] =>
  complaints.flatMap((complaint) => {
    // klog escapes the quotes inside an error message
    const text = complaint.replaceAll('\\"', '"');
    const found = faults.find(([, pattern]) => pattern.test(text));
    return found === undefined ? [] : [`${found[0]}: ${complaint}`];
  });
