import { runRouter } from './router.ts';

/**
 * The router is a separate program, because loading the rest of Kuorum would use more memory than the router itself.
 */
void runRouter(process.argv[2] ?? '');
