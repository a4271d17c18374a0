import { staysOn } from '../../../../../api/object/capabilities.ts'
import type { StoredObjects } from '../../../../../api/object/object-check.ts'
import { siteOf } from '../../../../../api/object/site.ts'
import { holdersOf, type ReplicatedVolume, replicatedVolumes } from '../../../../../api/object/volume-kind.ts'
import { nodes } from '../../../../../api/schema/generated/resources.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'

/** A volume whose handover has not begun by then has nowhere to go, for example because its pod is pinned to the server. */
const handoverStartMs = 60_000

/** On a Node that is willing to reboot: its boot ID. */
export const rebootPendingAnnotation = 'skein.local/reboot-pending'

/** Debian and Ubuntu spread their automatic updates over an hour, and a node looks every five minutes. */
const sameUpdateMs = 70 * 60_000

/**
 * Whether this server lets its standbys reboot first. A volume then moves once instead of there and back. If two servers are each
 * other's standby, the primary of fewer volumes goes first.
 */
export function awaitsStandby(view: StoredObjects, self: string, dueForMs: number): boolean {
  const states = (view.list(replicatedVolumes) as ReplicatedVolume[]).flatMap(({ status }) =>
    status.trashedAt ? [] : status,
  )
  const primariesOn = (name: string) => states.filter(({ primary }) => primary === name)
  const nodeOf = (name: string) => (view.get(nodes, '', name)?.object ?? {}) as Node
  const own = primariesOn(self)
  return [...new Set(own.flatMap((status) => holdersOf(status)))].some((name) => {
    const [node, more] = [nodeOf(name), primariesOn(name).length - own.length]
    if (name === self || siteOf(node) !== siteOf(nodeOf(self)) || more > 0 || (more === 0 && name > self)) return false
    const pending = node.metadata?.annotations?.[rebootPendingAnnotation]
    return (
      dueForMs < sameUpdateMs || (staysOn(node) && pending !== undefined && pending === node.status?.nodeInfo?.bootID)
    )
  })
}

/** Names a replicated volume that is still leaving the drained server. */
export function pendingHandover(view: StoredObjects, node: string, drainedForMs: number): string | undefined {
  const claim = (view.list(replicatedVolumes) as ReplicatedVolume[])
    .filter(({ status }) => status.primary === node && !status.trashedAt)
    .find(({ status }) => status.handover || (holdersOf(status).length > 1 && drainedForMs < handoverStartMs))
    ?.spec.claim
  return claim && `the PVC ${claim.namespace}/${claim.name} has not moved to another server`
}
