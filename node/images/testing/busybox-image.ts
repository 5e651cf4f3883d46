import { readFile } from 'node:fs/promises';
import { symlinkTo } from './archives.ts';
import { makeImage, type MadeImage } from './images.ts';

const applets = 'sh sleep true false echo cat env httpd wget test kill mkdir id ls ps hostname nc touch rm'.split(' ');

/** Builds an image from this machine's statically linked busybox. Its default command is `sh`. */
export async function busyboxImage(): Promise<MadeImage> {
  const busybox = { path: 'bin/busybox', content: await readFile('/bin/busybox'), mode: 0o755 };
  const links = applets.map((applet) => symlinkTo(`bin/${applet}`, 'busybox'));
  const folders = ['tmp/', 'etc/', 'dev/', 'proc/', 'sys/'];
  return makeImage([['bin/', ...folders, busybox, ...links]], { config: { Env: ['PATH=/bin'], Cmd: ['sh'] } });
}
