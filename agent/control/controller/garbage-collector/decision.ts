import type { OwnerReference } from '../../object/types.ts'
import type { Item } from './graph.ts'

/** An owner's state: existing, waiting for its dependents' deletion, or gone. */
export type OwnerState = 'solid' | 'waiting' | 'absent'

/** What is to be done with an object. */
export type GcDecision =
  | { kind: 'keep' }
  /** Remove its dependents' references to it, then its finalizer. */
  | { kind: 'orphan dependents' }
  /** All blocking dependents are gone: remove its finalizer. */
  | { kind: 'finish foreground' }
  /** These dependents block its deletion and must be processed. */
  | { kind: 'await dependents'; dependents: string[] }
  /** Remove the references to these owners; another owner keeps the object alive. */
  | { kind: 'drop owners'; uids: string[] }
  | { kind: 'delete'; policy: 'Background' | 'Foreground' | 'Orphan'; unblock: string[] }

/**
 * Source: k8s.io/kubernetes/pkg/controller/garbagecollector/garbagecollector.go, attemptToDeleteItem,
 * processDeletingDependentsItem and attemptToOrphanWorker.
 */
export function decideCollection(
  item: Item,
  dependents: readonly Item[],
  stateOf: (owner: OwnerReference) => OwnerState,
): GcDecision {
  if (item.isOrphaning) return { kind: 'orphan dependents' }
  if (item.isForeground) return judgeForeground(item, dependents)
  if (item.isDeleting || item.owners.length === 0) return { kind: 'keep' }
  const by: Record<OwnerState, string[]> = { solid: [], waiting: [], absent: [] }
  for (const owner of item.owners) by[stateOf(owner)].push(owner.uid)
  if (by.solid.length > 0) {
    const uids = [...by.waiting, ...by.absent]
    return uids.length > 0 ? { kind: 'drop owners', uids } : { kind: 'keep' }
  }
  if (by.waiting.length > 0 && dependents.length > 0) {
    // If the two own each other and both wait for their dependents, they would wait forever.
    const isCircular = dependents.some(({ isForeground }) => isForeground)
    return { kind: 'delete', policy: 'Foreground', unblock: isCircular ? by.waiting : [] }
  }
  return { kind: 'delete', policy: 'Background', unblock: [] }
}

function judgeForeground(item: Item, dependents: readonly Item[]): GcDecision {
  const blocking = dependents.filter(({ owners }) =>
    owners.some(({ uid, blockOwnerDeletion }) => uid === item.uid && blockOwnerDeletion === true),
  )
  if (blocking.length === 0) return { kind: 'finish foreground' }
  const untouched = blocking.filter(({ isForeground }) => !isForeground)
  return { kind: 'await dependents', dependents: untouched.map(({ uid }) => uid) }
}
