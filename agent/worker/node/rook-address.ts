import type { Node, NodeAddress } from '../../../api/schema/generated/types/core-v1.ts'

/**
 * Without this Node annotation, Rook gives a Ceph monitor on the host's network the first InternalIP. That is the overlay
 * address, which Ceph's clients outside the cluster cannot reach.
 */
export const rookMonitorAnnotation = 'network.rook.io/mon-ip'

/** Only the LAN address is listed before the overlay address. */
const lanAddressIn = ([first]: readonly NodeAddress[] = []): string | undefined =>
  first?.type === 'ExternalIP' ? first.address : undefined

/**
 * The change of annotations to write together with the Node's new addresses, if any. An annotation that differs from the
 * LAN address listed so far was set by an administrator, and stays.
 */
export function rookAnnotationPatch(
  node: Node,
  addresses: readonly NodeAddress[],
): Record<string, string | null> | undefined {
  const current = node.metadata?.annotations?.[rookMonitorAnnotation]
  const wanted = lanAddressIn(addresses)
  const isForeign = current !== undefined && current !== lanAddressIn(node.status?.addresses)
  return isForeign || current === wanted ? undefined : { [rookMonitorAnnotation]: wanted ?? null }
}
