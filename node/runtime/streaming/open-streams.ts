import type { CriHandlers } from '../../cri/service-methods.ts';
import { sandboxState } from '../../cri/types.ts';
import { ExecProcess } from '../container/exec-process.ts';
import type { OciContainerRuntime } from '../oci-container-runtime.ts';
import { joinAttach } from './attach.ts';
import { servePortChannels, servePortForward } from './port-forward.ts';
import { joinExec, statusOf } from './remote-command.ts';
import type { StreamName, StreamingServer } from './streaming-server.ts';

interface StreamFlags {
  readonly stdin: boolean;
  readonly stdout: boolean;
  readonly stderr: boolean;
  readonly tty: boolean;
}

/** A command with a terminal has one output stream, and a stream for the terminal's size. */
function streamsFor({ stdin, stdout, stderr, tty }: StreamFlags): StreamName[] {
  if (tty && stderr) throw new Error('tty and stderr cannot both be true');
  if (!stdin && !stdout && !stderr) throw new Error('one of stdin, stdout, or stderr must be set');
  const flags = { error: true, stdin, stdout, stderr, resize: tty };
  return (Object.keys(flags) as StreamName[]).filter((name) => flags[name]);
}

/** Exec, Attach and PortForward: each returns a URL that the client connects to. */
export function streamingHandlers(runtime: OciContainerRuntime, server: StreamingServer): CriHandlers {
  const { containers, sandboxes } = runtime;
  return {
    Exec: ({ containerId, cmd, ...flags }) => {
      const container = containers.get(containerId);
      containers.processOf(container);
      const wanted = streamsFor(flags);
      const url = server.open({
        kind: 'exec',
        wanted,
        async run(streams) {
          const request = await containers.execRequest(container, cmd);
          const process = await ExecProcess.start({ ...request, hasTerminal: flags.tty, hasInput: flags.stdin });
          return statusOf(await joinExec(process, streams));
        },
      });
      return { url };
    },
    Attach: ({ containerId, ...flags }) => {
      const container = containers.get(containerId);
      const process = containers.processOf(container);
      const { stdin = false, stdinOnce = false, tty = false } = container.config;
      const wanted = streamsFor(flags);
      const url = server.open({
        kind: 'attach',
        wanted,
        async run(streams) {
          await joinAttach(process, streams, {
            folder: containers.folderOf(container.id),
            hasInput: stdin || tty,
            inputEndsOnce: stdinOnce && !tty, // as in containerd, a terminal stays open for the next client
            clock: runtime.options.clock,
          });
          return statusOf(0);
        },
      });
      return { url };
    },
    PortForward: ({ podSandboxId, port: ports }) => {
      const sandbox = sandboxes.get(podSandboxId);
      if (sandbox.state !== sandboxState.ready) throw new Error(`sandbox container "${podSandboxId}" is not running`);
      const networkNamespace = sandboxes.namespacesOf(sandbox).network ?? runtime.network.namespace;
      const { folder } = runtime.options;
      const url = server.open({
        kind: 'portforward',
        serve: (socket, head) => servePortForward(socket, head, { folder, networkNamespace }),
        ports,
        serveChannels: (streams) => servePortChannels(streams, ports, { folder, networkNamespace }),
      });
      return { url };
    },
  };
}
