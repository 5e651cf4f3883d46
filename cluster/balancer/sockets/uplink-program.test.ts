import t from 'tap';
import { planUplink, routesOutward } from './uplink-program.ts';

interface Case {
  readonly name: string;
  readonly installed: readonly string[];
  readonly isRoot: boolean;
  readonly hasIpv6?: boolean;
  readonly programs: readonly string[];
}
const cases: Case[] = [
  {
    name: 'slirp4netns and pasta',
    installed: ['slirp4netns', 'pasta'],
    isRoot: false,
    programs: ['slirp4netns', 'pasta'],
  },
  { name: 'pasta alone', installed: ['pasta'], isRoot: false, programs: ['pasta'] },
  { name: 'pasta alone, as root', installed: ['pasta'], isRoot: true, programs: [] },
  {
    name: 'both programs, with IPv6: pasta is tried first, as it supports IPv6 ping',
    installed: ['slirp4netns', 'pasta'],
    isRoot: false,
    hasIpv6: true,
    programs: ['pasta', 'slirp4netns'],
  },
  {
    name: 'both programs, with IPv6, as root',
    installed: ['slirp4netns', 'pasta'],
    isRoot: true,
    hasIpv6: true,
    programs: ['slirp4netns'],
  },
  { name: 'neither program', installed: [], isRoot: false, programs: [] },
];
for (const { name, installed, isRoot, hasIpv6 = false, programs } of cases) {
  void t.test(`planUplink: ${name}`, (t) => {
    const plans = planUplink({ pid: 42, isRoot, hasIpv6 }, (each) => installed.includes(each));
    t.strictSame(
      plans.map(({ words }) => words[0]),
      programs,
    );
    t.end();
  });
}

void t.test('routesOutward blocks the cluster’s ranges and the ranges that pods may not reach', (t) => {
  const text = routesOutward({ podCidr: '10.244.0.0/16', serviceCidr: '10.96.0.0/16', nodeCidr: '10.95.0.0/24' });
  for (const range of ['10.244.0.0/16', '10.96.0.0/16', '10.95.0.0/24', '169.254.0.0/16']) {
    t.ok(text.includes(`route replace unreachable ${range} `), range);
  }
  t.end();
});
