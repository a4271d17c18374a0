import type { NodeMesh } from '../../../../mesh/node/index.ts'
import type { Started } from '../../../framework/feature.ts'
import type { NetworkAccess } from '../../../network/network-access.ts'

interface Needs {
  mesh: Pick<NodeMesh, 'direct'>
  networkAccess: Pick<NetworkAccess, 'admit'>
}

export async function start({ mesh: { direct }, networkAccess }: Needs): Promise<Started> {
  const update = (): void =>
    networkAccess.admit('port-mapping', direct.mapped ? [{ protocol: 'udp', port: direct.ipv4Port }] : [])
  update()
  const unsubscribe = direct.onChange(update)
  return { stop: async () => unsubscribe() }
}
