import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { announcedServers, announcementOf } from './announced-servers.ts';

const hosts = ['10.0.0.1', '192.168.1.20', '::1', 'fd00::1', 'fd00::1:6443', 'fd00:1:2:3:4:5:6:7', 'fd00::'];
const ports = [443, 6443, 28_011];

void t.test('announcedServers lists each address, and adds the port that a kube-apiserver does not announce', (t) => {
  const random = seededRandom(1);
  const pick = <T>(list: readonly T[]): T => list[random.below(list.length)]!;
  for (let round = 0; round < 200; round++) {
    const ours = Array.from({ length: random.below(4) }, () => ({ host: pick(hosts), port: pick(ports) }));
    const ip = pick(hosts);
    const value = pick([`k8s\0${ip}`, JSON.stringify({ subsets: [{ addresses: [{ ip }] }] })]);
    const announcements = [
      { name: ip, value: Buffer.from(value) },
      ...ours.map((server) => announcementOf(server, pick([undefined, 'a', '127.0.0.1:7443']))),
    ];
    t.strictSame(announcedServers(announcements, 8443), [{ host: ip, port: ours[0]?.port ?? 8443 }, ...ours]);
  }
  t.end();
});
