import { verdictOf } from '../../../../../api/object/site.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { PastOperation } from '../../../../../mesh/store/replicated/transaction-history.ts'
import type { Revision } from '../../../../../mesh/store/store.ts'
import type { LogPast } from './log.ts'
import { isDeletion, subjectOf, valueIn } from './origins.ts'
import type { QueryContext } from './query-context.ts'
import { keyOf, keyOfOwner, living, nameOf, parsedObject } from './stored-object.ts'

/** The most changes that are searched between an object's deletion request and its removal. */
const maxChangesWhileGoing = 200

/** The operation that requested the object's last deletion before this revision. */
async function deletionOf({ past }: QueryContext, key: string, before: Revision): Promise<PastOperation | undefined> {
  let asked: PastOperation | undefined
  for (const place of await past.before(before, maxChangesWhileGoing, [{ from: key, to: key }])) {
    const operation = await past.read(place)
    if (operation === undefined) break
    if (living(parsedObject(valueIn(operation, key))) === undefined) asked = operation
    else if (asked !== undefined) break
  }
  return asked
}

/**
 * A view of the history in which an object that was deleted with its namespace or owner has that deletion as its cause.
 * The controllers themselves record whichever event woke them.
 */
export function pastWithCauses(inquiry: QueryContext): LogPast {
  const { past } = inquiry
  // Cached, because thousands of objects are deleted with one namespace. They are read newest first.
  const known = new Map<string, { before: Revision; cause: Promise<Revision | undefined> }>()
  const causeAt = async (key: string, before: Revision) => {
    const later = known.get(key)
    const same = later !== undefined && later.before >= before ? await later.cause : undefined
    if (same !== undefined && same < before) return same
    const cause = deletionOf(inquiry, key, before).then((operation) => operation?.revision)
    known.set(key, { before, cause })
    return await cause
  }
  return {
    before: (...query) => past.before(...query),
    behind: async (operation, key) =>
      (await followsNodeHealth(inquiry, operation, key)) ? undefined : past.behind(operation, key),
    async read(place) {
      const operation = await past.read(place)
      if (operation && loopOf(operation) === 'statefulset-controller') return await withSetAsCause(inquiry, operation)
      if (operation === undefined || !isDeletion(operation)) return operation
      const key = await wentWith(inquiry, operation)
      return key === undefined ? operation : { ...operation, cause: await causeAt(key, operation.revision) }
    },
  }
}

const loopOf = ({ author }: PastOperation) => author.user.replace('system:serviceaccount:kube-system:', '')

/** Whether the node controller reacted to a node's silence or condition. No earlier change of the Node causes that. */
async function followsNodeHealth({ past }: QueryContext, operation: PastOperation, key: string): Promise<boolean> {
  if (loopOf(operation) !== 'node-controller' || nameOf(key)?.resource !== 'nodes') return false
  const nodeAt = async (revision: Revision) => (parsedObject((await past.valueAt(key, revision))?.value) ?? {}) as Node
  const [before, after] = await Promise.all([nodeAt(operation.revision - 1), nodeAt(operation.revision)])
  const taintsOf = ({ spec }: Node) => new Set(spec?.taints?.map(({ key, effect }) => `${key}:${effect}`))
  const onlyOn = (one: Node, other: Node) => [...taintsOf(one)].filter((taint) => !taintsOf(other).has(taint))
  return (
    verdictOf(before) !== verdictOf(after) ||
    onlyOn(after, before).some((taint) => !taint.startsWith('node.kubernetes.io/unschedulable:')) ||
    onlyOn(before, after).some((taint) => taint.startsWith('node.kubernetes.io/unreachable:'))
  )
}

/**
 * A StatefulSet creates its next pod when one becomes ready. That status is not kept, so the set counts as the cause.
 */
async function withSetAsCause({ past }: QueryContext, operation: PastOperation): Promise<PastOperation> {
  const { resource, namespace, name } = nameOf(subjectOf(operation))!
  if (resource !== 'pods' && resource !== 'persistentvolumeclaims') return operation
  // The name is SET-1 for a pod, and TEMPLATE-SET-1 for a PVC.
  const words = name.split('-').slice(resource === 'pods' ? 0 : 1, -1)
  for (const at of words.keys()) {
    const place = await past.behind(operation, keyOf('statefulsets.apps', namespace, words.slice(at).join('-')))
    if (place) return { ...operation, cause: place.revision }
  }
  return operation
}

async function wentWith({ past, registry }: QueryContext, operation: PastOperation): Promise<string | undefined> {
  const key = subjectOf(operation)
  const namespace = nameOf(key)?.namespace ?? ''
  const loop = loopOf(operation)
  if (loop === 'namespace-controller') return keyOf('namespaces', '', namespace)
  if (loop !== 'generic-garbage-collector') return undefined
  const object = parsedObject((await past.valueAt(key, operation.revision - 1))?.value)
  const [owner] = object?.metadata.ownerReferences ?? []
  return owner && keyOfOwner(registry, namespace, owner)
}
