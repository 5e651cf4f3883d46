import { connect } from 'node:net';
import { portOwner } from '../../processes/port-owner.ts';

const accepts = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const probe = connect({ port, host: '127.0.0.1' });
    const done = (isOpen: boolean): void => {
      probe.destroy();
      resolve(isOpen);
    };
    probe.once('connect', () => done(true)).once('error', () => done(false));
  });

/**
 * Returns why clients cannot connect to the load balancer (process `pid`); undefined if they can. It checks only the
 * port, so it works even if no API server is running.
 */
export async function balancerReadiness(port: number, pid: number | undefined): Promise<string | undefined> {
  if (!(await accepts(port))) return `port ${port} takes no connections`;
  const owner = portOwner(port);
  // the listener may be another program, if the balancer has not tried to open the port yet
  return owner === undefined || owner.pid === pid ? undefined : `${owner.command} listens on port ${port}`;
}
