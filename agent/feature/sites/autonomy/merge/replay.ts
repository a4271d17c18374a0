import { isEqualJson } from '../../../../../api/object/json-value.ts'
import type { ApiObject } from '../../../../../api/object/object.ts'
import { storedBytes } from '../../../../../api/resource/cache/item.ts'
import { objectKey, parseKey, resourcePrefix } from '../../../../../api/resource/cache/key.ts'
import { namespaces, pods, replicasets, resourcequotas } from '../../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Journal } from '../../../../../mesh/branch/branch-rules.ts'
import type { Entry } from '../../../../../mesh/store/store.ts'
import { parsedObject } from '../../../data/history/index.ts'
import { reserveMainShare } from '../share/main-share.ts'
import { decodeMark, isBeyondHorizon, isPending, type Placed, recordsBySubject } from './marks.ts'
import { mergePods } from './pods.ts'
import { chargedQuota } from './quota-charges.ts'
import type { MainState, Writes } from './replica-sets.ts'
import { mergeChange, namespaceRefusal, squash } from './site-change.ts'

type IsSilent = (nodeName: string) => boolean

/** The base with the records that it lacks: a merge without authorization, admission, marks and Conflicts. Pure. */
export function replay(
  base: readonly Entry[],
  journals: readonly Journal[],
  isSilent: IsSilent,
): Map<string, Uint8Array> {
  // Main may bind an unbound pod at any time, and a pod must never get two nodes.
  const state = new Map(base.filter((entry) => !isUnboundPod(entry)).map(({ key, value }) => [key, value]))
  reserveMainShare(state)
  const sets = base.filter(({ key }) => key.startsWith(resourcePrefix(replicasets)))
  const setsByNamespace = Map.groupBy(sets, ({ key }) => parseKey(key)!.namespace)
  const quotas = base.filter(({ key }) => key.startsWith(resourcePrefix(resourcequotas)))
  const quotasByNamespace = Map.groupBy(quotas, ({ key }) => parseKey(key)!.namespace)
  const main: MainState = {
    get: (key) => parsedObject(state.get(key)),
    replicaSetKeys: (namespace, uid) =>
      (setsByNamespace.get(namespace) ?? [])
        .filter(({ value }) => Buffer.from(value.buffer, value.byteOffset, value.length).includes(uid))
        .map(({ key }) => key),
  }
  const markAt = (key: string) => decodeMark(state.get(key))
  for (const [subject, all] of recordsBySubject(journals)) {
    const records = all.filter((record) => isPending(record, markAt) && !isBeyondHorizon(record, markAt))
    if (records.length === 0) continue
    const writes = replaySubject(main, subject, records, isSilent)
    for (const { key } of quotasByNamespace.get(parseKey(subject)!.namespace) ?? []) {
      const quota = chargedQuota(main.get(key), main, writes, records.at(-1)!.timeMs)
      if (quota) state.set(key, storedBytes(quota))
    }
    for (const [key, object] of writes) {
      if (object) state.set(key, storedBytes(object))
      else state.delete(key)
    }
  }
  return state
}

function isUnboundPod({ key, value }: Entry): boolean {
  return key.startsWith(resourcePrefix(pods)) && !(parsedObject(value) as Pod).spec?.nodeName
}

function replaySubject(main: MainState, subject: string, records: Placed[], isSilent: IsSilent): Writes {
  const namespace = main.get(objectKey(namespaces, '', parseKey(subject)!.namespace))
  const present = main.get(subject)
  let owner = present
  for (const change of squash(records)) {
    if (!namespaceRefusal(change, namespace)) owner = mergeChange(change, owner).object ?? owner
  }
  const nowMs = records.at(-1)!.timeMs
  const writes = mergePods({ main, subject, owner, records, forbiddenFrom: Infinity, isSilent, nowMs })
  return owner === present ? writes : writes.set(subject, withGeneration(owner!, present))
}

function withGeneration(object: ApiObject, previous: ApiObject | undefined): ApiObject {
  if (!previous?.metadata.generation || isEqualJson(object.spec, previous.spec)) return object
  return { ...object, metadata: { ...object.metadata, generation: previous.metadata.generation + 1 } }
}
