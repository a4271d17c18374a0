import type { ApiObject } from '../../../../../api/object/object.ts'
import { parseKey } from '../../../../../api/resource/cache/key.ts'
import type { Revision } from '../../../../../mesh/store/store.ts'
import { isStaticUid } from '../../../../worker/model/static-pod.ts'
import { isOfStatus, subjectsOf } from '../model/origins.ts'
import type { QueryContext } from '../model/query-context.ts'
import { controllerOf, keyOf, keyOfOwner, nameOf, parsedObject, presentObject } from '../model/stored-object.ts'
import { outlinesAt } from '../reversal/command.ts'

export const maxOwnerDepth = 3

/** A pod that was bound to a node, and a revision at which it existed. */
export interface BoundPod {
  key: string
  revision: Revision
  name: string
  /** The UID that its node uses. A static pod's differs from that of its mirror pod. */
  uid: string
  node: string
  /** Absent for a deleted pod. */
  present?: ApiObject
}

const maxOperations = 1000
/** Controllers shorten a long name before they append a suffix. */
const prefixLength = 50

/**
 * The pods that have or had this key, or that the object with this key controls, as far as the user may read them.
 * Deleted pods follow the others, newest first. They are found only if their name starts with their owner's.
 */
export async function boundPods(context: QueryContext, key: string): Promise<BoundPod[]> {
  const { registry, past, store, rights } = context
  const { resource, namespace, name } = nameOf(key)!
  const found: BoundPod[] = []
  const seen = new Set<string>()
  const consider = async (
    podKey: string,
    pod: ApiObject | undefined,
    revision: Revision,
    present?: ApiObject,
  ): Promise<void> => {
    const node = pod?.spec?.nodeName as string | undefined
    if (!pod || !node || seen.has(pod.metadata.uid!)) return
    if (podKey !== key && !(await wasControlledBy(context, pod, key, revision))) return
    if (!(await rights.mayRead(podKey, revision))) return
    seen.add(pod.metadata.uid!)
    // A tenant can set the annotation, so it must not have the form of another pod's UID.
    const hash = pod.metadata.annotations?.['kubernetes.io/config.mirror'] ?? ''
    const uid = isStaticUid(hash) ? hash : pod.metadata.uid!
    found.push({ key: podKey, revision, name: pod.metadata.name!, uid, node, present })
  }
  const from = keyOf('pods', namespace, name.slice(0, prefixLength))
  const { revision: newest } = store
  for (const { key: podKey, object } of [...registry.cache.of(parseKey(from)!.prefix).list(namespace)])
    await consider(podKey, object, newest, object)
  const range = resource === 'pods' ? { from: key, to: key } : { from, to: `${from}~` }
  const places = await past.before(newest + 1, maxOperations, [range])
  for await (const operation of outlinesAt(context, places, { needsAll: false })) {
    if (isOfStatus(operation)) continue
    const { revision } = operation
    for (const podKey of subjectsOf(operation).filter((one) => one.startsWith(from))) {
      const value = (await past.valueAt(podKey, revision))?.value ?? (await past.valueAt(podKey, revision - 1))?.value
      await consider(podKey, parsedObject(value), revision)
    }
  }
  return found
}

async function wasControlledBy(
  { registry, past }: QueryContext,
  pod: ApiObject,
  ownerKey: string,
  revision: Revision,
): Promise<boolean> {
  let reference = controllerOf(pod)
  for (let depth = 0; reference && depth < maxOwnerDepth; depth++) {
    const key = keyOfOwner(registry, pod.metadata.namespace!, reference)
    if (key === undefined || key === ownerKey) return key === ownerKey
    reference = controllerOf(presentObject(registry, key) ?? parsedObject((await past.valueAt(key, revision))?.value))
  }
  return false
}
