import { runRouter } from './router.ts';

/** A separate program, because loading the rest of the code would use more memory than the router itself needs. */
void runRouter(process.argv[2] ?? '');
