import t from 'tap';
import { yamlText } from './yaml-text.ts';

void t.test('yamlText reads files of all editors: byte order marks, UTF-16, CR and CR LF', (t) => {
  const wanted = 'a: 1\nb: \u00fc\n';
  const saved: Readonly<Record<string, Buffer>> = {
    'UTF-8': Buffer.from(wanted),
    'UTF-8 with a byte order mark': Buffer.from(`\ufeff${wanted}`),
    'CR LF': Buffer.from(wanted.replaceAll('\n', '\r\n')),
    CR: Buffer.from(wanted.replaceAll('\n', '\r')),
    'UTF-16, little endian': Buffer.from(`\ufeff${wanted}`, 'utf16le'),
    'UTF-16, big endian': Buffer.from(`\ufeff${wanted}`, 'utf16le').swap16(),
  };
  for (const [name, bytes] of Object.entries(saved)) t.equal(yamlText(bytes), wanted, name);
  t.end();
});
