export type { ApiTunnel } from './client/api-tunnel.ts'
export type { ProfileInFile } from './client/profile.ts'
export { apiAddressOf, apiPorts } from './protocol/api-address.ts'
export { extensionName, type ProfileExtension } from './protocol/messages.ts'
export { profileExtensionOf, uniqueClusterName } from './protocol/profile-entry.ts'
export { relayPortOf } from './protocol/relay.ts'
export { addCall as addProfileCall, removeCall as removeProfileCall } from './protocol/rpc.ts'

// These load native code, which a command with an ordinary kubeconfig does not need.
export const loadApiTunnel = (): Promise<typeof import('./client/api-tunnel.ts')> => import('./client/api-tunnel.ts')
export const loadProfileReader = (): Promise<typeof import('./client/profile.ts')> => import('./client/profile.ts')
export const loadRelay = (): Promise<typeof import('./relay/websocket-relay.ts')> =>
  import('./relay/websocket-relay.ts')
