/** The entry point for `kuorum url`, which finds the URLs of Services on this machine. */
export { namesPortOf } from './balancer/names/names-port.ts';
export { closedNodePorts } from './balancer/services/closed-node-ports.ts';
export { serviceUrls } from './balancer/services/service-urls.ts';
export { unavailableReasonOf } from './balancer/services/unavailable-reason.ts';
export { nodesOf } from './balancer/sockets/cluster-routes.ts';
