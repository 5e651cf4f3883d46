import { createHash } from 'node:crypto';

interface Content {
  readonly hash: string;
  readonly length: number;
}

const contents = new WeakMap<object, Content>();

function contentOf(object: object): Content {
  let content = contents.get(object);
  if (content === undefined) {
    const json = JSON.stringify(object);
    content = { hash: createHash('sha256').update(json).digest('base64'), length: json.length };
    contents.set(object, content);
  }
  return content;
}

/** Returns the hash of an object's JSON. It is cached, so do not change the object afterwards. */
export const contentHash = (object: object): string => contentOf(object).hash;

/** Returns the length of the object's JSON in characters. */
export const contentLength = (object: object): number => contentOf(object).length;
