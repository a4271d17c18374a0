/** Each node lists its destinations on its Node object, so that the others find them without asking around. */
import type { Client } from '../../../../../api/client/client.ts'
import { nodes } from '../../../../../api/schema/generated/resources.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Address } from '../../destination/address.ts'

const annotation = 'skein.local/backup-destinations'

/** Nodes with the same URL share a destination. Folders of the same path are different destinations. */
export const storeName = ({ kind, text }: Address, node: string): string =>
  kind === 'folder' ? `${node}:${text}` : text

export const announcedStores = ({ metadata }: Node): string[] => metadata?.annotations?.[annotation]?.split('\n') ?? []

/** Writes only if the list has changed. */
export async function announceStores(client: Client, nodeName: string, addresses: readonly Address[]): Promise<void> {
  const wanted = addresses.map((address) => storeName(address, nodeName)).join('\n')
  const node = await client.resource(nodes).get(nodeName, { resourceVersion: '0' })
  if (announcedStores(node).join('\n') === wanted) return
  await client
    .resource(nodes)
    .patch(nodeName, { metadata: { annotations: { [annotation]: wanted || null } } }, { type: 'merge' })
}
