import t from 'tap';
import { base64ToBytes, bytesToBase64 } from './base64.ts';

void t.test('short and long base64 strings decode alike, and both are refused if invalid', async (t) => {
  for (const length of [0, 1, 2, 3, 766, 767, 768, 769, 10_000]) {
    const bytes = Uint8Array.from({ length: length + 1 }, (_, i) => i * 7).subarray(1);
    const text = bytesToBase64(bytes);
    t.equal(text, btoa(String.fromCharCode(...bytes)));
    t.ok(Buffer.from(bytes).equals(base64ToBytes(text)));
    t.throws(() => base64ToBytes(`AA?A${text}`));
  }
});
