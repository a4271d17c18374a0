import { useLayoutEffect, useMemo, useState } from 'preact/hooks'
import type { ApiObject } from '../../../../../../api/object/object.ts'
import type { PersistentVolume, Pod } from '../../../../../../api/schema/generated/types/core-v1.ts'
import { drainAction } from '../../model/workload.ts'
import { useCollection } from '../cluster/collection.ts'
import { kindAt, pathOf, pods } from '../cluster/kinds.ts'
import { patch, type RequestError, requestApi, withQuery } from '../cluster/request.ts'
import { type Action, framed, podSelectionOf, type Subject, usePodsOf } from '../cluster/subject.ts'
import { pause } from '../state/live.ts'
import { texts } from '../text/texts.ts'
import { Check } from '../widget/controls.tsx'
import { Confirm } from '../widget/dialog.tsx'
import { Badge } from '../widget/indicators.tsx'
import { Failure } from '../widget/layout.tsx'

const words = texts.drain
const roundMs = 2000
const persistentVolumes = kindAt('v1', 'persistentvolumes', 'PersistentVolume', { isNamespaced: false })

const hasToLeave = (pod: Pod) => drainAction(pod) !== 'stays'
const isLoss = (pod: Pod) => drainAction(pod) !== 'moves'

/** Evicts a pod. Returns the server's message if a PodDisruptionBudget refuses it for now. */
async function evict(
  { metadata: { name, namespace, uid } }: ApiObject,
  signal: AbortSignal,
): Promise<string | undefined> {
  const body = {
    apiVersion: 'policy/v1',
    kind: 'Eviction',
    metadata: { name, namespace },
    deleteOptions: { preconditions: { uid } },
  }
  try {
    await requestApi(`${pathOf(pods, { name, namespace })}/eviction`, { body, signal })
  } catch (error) {
    const { code, message } = error as RequestError
    if (code === 429) return message
    const isGone = code === 404 || code === 409
    if (!isGone) throw error
  }
  return undefined
}

/**
 * Runs until the node is empty, and rejects if the signal is aborted. `held` gets the reasons why pods remain, by uid.
 */
async function drain(node: Subject, mayLose: boolean, signal: AbortSignal, held: (why: Map<unknown, unknown>) => void) {
  await patch(pathOf(node.kind, node.object.metadata), { spec: { unschedulable: true } })
  for (; ; await pause(roundMs)) {
    const path = withQuery(pathOf(pods), { ...podSelectionOf(node) })
    const left = (await requestApi<{ items: (ApiObject & Pod)[] }>(path, { signal })).items.filter(hasToLeave)
    if (left.length === 0) return
    if (!mayLose && left.some(isLoss)) throw new Error(words.consentNeeded)
    const reasons = new Map()
    for (const pod of left) if (!pod.metadata.deletionTimestamp) reasons.set(pod.metadata.uid, await evict(pod, signal))
    held(reasons)
  }
}

export function Drain(deed: Action) {
  const { pods: all, isLoading, error } = usePodsOf(deed)
  const leaving = all.filter(hasToLeave)
  const volumeList = useCollection(persistentVolumes, {})
  const volumes = volumeList.rows.map(({ object }) => object as ApiObject & PersistentVolume)
  const needsConsent = (pod: Pod) => drainAction(pod, volumes) !== 'moves'
  const [mayLose, setMayLose] = useState(false)
  const [reasons, setReasons] = useState(new Map())
  const closing = useMemo(() => new AbortController(), [])
  useLayoutEffect(() => () => closing.abort(), [])
  const isClear =
    !isLoading && (!volumeList.isLoading || volumeList.error) && !error && (mayLose || !leaving.some(needsConsent))
  const act = isClear ? () => drain(deed, mayLose, closing.signal, setReasons) : undefined
  return (
    <Confirm {...framed('drain', deed, act)} look="danger">
      <p>{words.means}</p>
      <Failure error={error} />
      <ul class="stack">
        {leaving.map((pod) => (
          <li key={pod.metadata.uid} class="row">
            <Badge tone={needsConsent(pod) ? 'bad' : 'moving'}>
              {pod.metadata.deletionTimestamp ? words.leaving : words.fates[drainAction(pod, volumes)]}
            </Badge>
            {`${pod.metadata.namespace}/${pod.metadata.name}`}
            <small>{reasons.get(pod.metadata.uid)}</small>
          </li>
        ))}
      </ul>
      {leaving.some(needsConsent) && <Check label={words.consent} value={mayLose} set={setMayLose} />}
    </Confirm>
  )
}
