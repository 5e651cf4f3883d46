/** In a node with its own namespaces, this variable names the machine's folder that is mounted at /var/lib/kubelet. */
export const kubeletFolderVariable = 'KUORUM_KUBELET_FOLDER';

/**
 * Rewrites the kubelet's paths in a message to those that the user sees. On the machine, /var/lib/kubelet may belong
 * to a real kubelet.
 */
export const onMachine = (message: string, folder = process.env[kubeletFolderVariable]): string =>
  message.replace(/(?<![\w./-])\/var\/lib\/kubelet(?![\w-])/g, (inner) => folder ?? inner);
