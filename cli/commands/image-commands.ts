import type { Command } from 'commander';
import { examples } from './describe-command.ts';
import type * as ImageActions from '../images/image-actions.ts';

const actions = (): Promise<typeof ImageActions> => import('../images/image-actions.ts');

/** `kuorum image …` */
export function registerImageCommands(program: Command): void {
  const image = program
    .command('image')
    .description('load, pull, list and remove the container images that all your clusters share');
  examples(image, 'kuorum image load app:dev\nkuorum image list');
  const load = image
    .command('load <image...>')
    .description('load an image from Docker or Podman (by name), an archive, an OCI layout or standard input (-)')
    .action(async (sources: string[]) => (await actions()).load(sources));
  examples(load, 'kuorum image load app:dev\nkuorum image load app.tar\ndocker save app:dev | kuorum image load -');
  const pull = image
    .command('pull <name...>')
    .description('pull images from their registries, using your proxy settings and registry logins')
    .action(async (names: string[]) => (await actions()).pull(names));
  examples(pull, 'kuorum image pull nginx:1.27');
  const list = image
    .command('list')
    .alias('ls')
    .description('list the images')
    .option('-o, --output <format>', 'json (default: a table)')
    .action(async ({ output }: { output?: string }) => (await actions()).list(output));
  examples(list, 'kuorum image list\nkuorum image list -o json');
  const remove = image
    .command('remove <name...>')
    .alias('rm')
    .description('remove images with all their names; containers keep running, but need them to restart')
    .action(async (names: string[]) => (await actions()).remove(names));
  examples(remove, 'kuorum image remove app:dev');
  image
    .command('serve-pull', { hidden: true })
    .action(async () => (await import('../images/serve-pull.ts')).servePull());
  image
    .command('load-shared <name> [options]', { hidden: true })
    .action(async (name: string, options?: string) => (await actions()).loadShared(name, options));
  const prune = image
    .command('prune')
    .description('remove unnamed images that no container uses')
    .option('-a, --all', 'also remove named images that no container uses, except kuorum.dev/hello')
    .action(async (options: { all?: boolean }) => (await actions()).prune(options));
  examples(prune, 'kuorum image prune\nkuorum image prune --all');
}
