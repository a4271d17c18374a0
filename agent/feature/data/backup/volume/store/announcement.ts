/** Each node lists its destinations on its Node object, so that the others find them without asking around. */
import type { Client } from '../../../../../../api/client/client.ts'
import { nodes } from '../../../../../../api/schema/generated/resources.ts'
import type { Node } from '../../../../../../api/schema/generated/types/core-v1.ts'
import type { Address } from '../../destination/address.ts'

const annotation = 'skein.local/backup-destinations'
/** Those of them that come from the cluster's settings. */
const listedAnnotation = 'skein.local/backup-destinations-listed'

/** Nodes with the same URL share a destination. Folders of the same path are different destinations. */
export const storeName = ({ kind, text }: Address, node: string): string =>
  kind === 'folder' ? `${node}:${text}` : text

export const announcedStores = ({ metadata }: Node): string[] => metadata?.annotations?.[annotation]?.split('\n') ?? []

export const listedStores = ({ metadata }: Node): string[] =>
  metadata?.annotations?.[listedAnnotation]?.split('\n') ?? []

/** Withdraws destinations that have left the settings, for a node that may be down. Fails if the Node has changed. */
export async function withdrawStores(client: Client, node: Node, names: readonly string[]): Promise<void> {
  const rest = (all: string[]) => all.filter((name) => !names.includes(name)).join('\n') || null
  const annotations = { [annotation]: rest(announcedStores(node)), [listedAnnotation]: rest(listedStores(node)) }
  const { name = '', resourceVersion } = node.metadata ?? {}
  await client.resource(nodes).patch(name, { metadata: { resourceVersion, annotations } }, { type: 'merge' })
}

/** Writes only if the list has changed. */
export async function announceStores(client: Client, nodeName: string, addresses: readonly Address[]): Promise<void> {
  const wanted = addresses.map((address) => storeName(address, nodeName)).join('\n')
  const node = await client.resource(nodes).get(nodeName, { resourceVersion: '0' })
  const listed = addresses.flatMap(({ credentials, text }) => (credentials ? text : [])).join('\n')
  if (announcedStores(node).join('\n') === wanted && listedStores(node).join('\n') === listed) return
  await client
    .resource(nodes)
    .patch(
      nodeName,
      { metadata: { annotations: { [annotation]: wanted || null, [listedAnnotation]: listed || null } } },
      { type: 'merge' },
    )
}
