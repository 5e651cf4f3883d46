/** Where Services open on this machine, for `kuorum url`. */
export { namesPortOf } from './balancer/names/names-port.ts';
export { serviceUrls } from './balancer/services/service-urls.ts';
export { unavailableReasonOf } from './balancer/services/silence.ts';
