import type { VolumeMode, VolumeSupport } from '../../../../../api/object/volume-kind.ts'

/** What the decisions about volumes need to know of a Node. */
export interface NodeFacts extends Pick<VolumeSupport, 'lacksFilesystem'> {
  name: string
  site?: string | undefined
  /** The failure domain that an administrator has labelled, such as a rack. */
  zone?: string | undefined
  /** The local network, if it is known. A site may have several. */
  network?: string | undefined
  /** `away` includes a cut-off node, which may well be running. `out-of-service` is an administrator's word that it is off. */
  health: 'ready' | 'away' | 'dead' | 'out-of-service'
  bootId?: string | undefined
  /** For how long the node has been ready, or not ready. */
  forMs: number
  /** Since the verdict `dead`, if its time is known. A node that was cut off may have run until then. */
  deadForMs?: number | undefined
  /** The stage of its fence. Only the facts for a bound volume have it, and then `deadForMs` includes the fence's silence. */
  fence?: 'lease-ended' | 'complete'
  /** It has asked for that fence because of its disk, so its data will not return with a reboot. */
  hasFailedDisk?: boolean | undefined
  /** The feature volume-holder does not run there, although the node may be ready. */
  isHolderDown?: boolean
  isCordoned: boolean
  modes: readonly VolumeMode[]
  freeBytes: number
}

export type Nodes = ReadonlyMap<string, NodeFacts>

export function areNeighbours(one: NodeFacts, other: NodeFacts): boolean {
  return one.site === other.site
}

export function shareNetwork(one: NodeFacts, other: NodeFacts): boolean {
  return areNeighbours(one, other) && (!one.network || !other.network || one.network === other.network)
}

/** The first item by these ranks, where lower is better and earlier ranks count more. */
export function bestBy<T>(items: readonly T[], ranksOf: (item: T) => (number | boolean)[]): T | undefined {
  const ranked = items.map((item) => ({ item, ranks: ranksOf(item).map(Number) }))
  ranked.sort((one, other) => one.ranks.map((rank, at) => rank - (other.ranks[at] ?? 0)).find(Boolean) ?? 0)
  return ranked[0]?.item
}
