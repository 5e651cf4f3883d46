import { runRouter } from './router.ts';

/** A separate program, because the rest of the code would take more memory than the work of this process. */
void runRouter(process.argv[2] ?? '');
