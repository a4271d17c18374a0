import { adminCall } from '../../../framework/admin-rpc.ts'

/** Makes sure that the kubeconfig in the data directory is valid, for `skein kubectl` and `skein helm`. */
export const localKubeconfigCall = adminCall('local-kubeconfig').reads().returns<void>()
