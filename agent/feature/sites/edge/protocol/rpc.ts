import { peersOnly, type Role } from '../../../../../mesh/link/links.ts'
import type { NodeMesh } from '../../../../../mesh/node/index.ts'
import { type AdminHandler, adminCall, handle } from '../../../../framework/admin-rpc.ts'

/** A credential that root on an edge node can read. Printed as JSON: fields are only added. */
export interface ExposedCredential {
  node: string
  kind: 'Secret' | 'ServiceAccount'
  namespace: string
  name: string
  /** The node's pods that name it. Empty for a Secret of the ingress proxy or of a volume. */
  pods: string[]
}

export const exposedCredentialsCall = adminCall('edge-credentials').reads().returns<ExposedCredential[]>()

export type LinkServices = Record<'protocols' | 'purposes', Record<string, readonly Role[]>>

/** Everything that this node serves over links, with the roles that may use it. */
export const linkServicesCall = adminCall('link-services').reads().returns<LinkServices>()

export function linkServicesHandler({ links, tunnels }: NodeMesh): AdminHandler {
  return handle(linkServicesCall, () => ({
    protocols: Object.fromEntries(links.protocols.map(({ name, roles = peersOnly }) => [name, roles])),
    purposes: Object.fromEntries([...tunnels.purposes].map(([name, { roles }]) => [name, roles])),
  }))
}
