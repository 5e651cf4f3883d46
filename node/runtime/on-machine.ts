/** In a node with its own namespaces, this variable names the machine's folder that is mounted at /var/lib/kubelet. */
export const kubeletFolderVariable = 'KUORUM_KUBELET_FOLDER';

/**
 * Replaces /var/lib/kubelet in a message with the host folder that is mounted there. Users need that path, because the
 * host's own /var/lib/kubelet may belong to another kubelet.
 */
export const onMachine = (message: string, folder = process.env[kubeletFolderVariable]): string =>
  message.replace(/(?<![\w./-])\/var\/lib\/kubelet(?![\w-])/g, (inner) => folder ?? inner);
