/** Decides what a branch's journal keeps of a transaction. */
import type { ApiObject } from '../../../../../api/object/object.ts'
import { isAutonomous, verdictOf } from '../../../../../api/object/site.ts'
import { millisOf } from '../../../../../api/object/time.ts'
import { parseMessage } from '../../../../../api/object/trailers.ts'
import { objectKey, parseKey, resourcePrefix } from '../../../../../api/resource/cache/key.ts'
import { deployments, namespaces, nodes, pods, replicasets } from '../../../../../api/schema/generated/resources.ts'
import type { Node, Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Transaction } from '../../../../../mesh/store/store.ts'
import { volumeFailoverController } from '../../../../control/object/failed-over.ts'
import { isReady, podCondition } from '../../../../control/object/pod.ts'
import { controllerOf, isSameContent, parsedObject } from '../../../data/history/index.ts'
import { changeableKindOf } from './changeable-kinds.ts'
import type { BranchRecord, ChangeRecord, PodRecord, StatusRecord } from './record.ts'

/** After this time a change of readiness is recorded without the rest of the status, so that a flapping probe costs little. */
const startupMs = 10 * 60_000

interface Write {
  transaction: Transaction
  key: string
  namespaceUid: string
  before: ApiObject | undefined
  after: ApiObject | undefined
  get(key: string): ApiObject | undefined
}

/** Undefined if controllers and nodes can derive the transaction again. `read` shows the state before it. */
export function recordOf(
  transaction: Transaction,
  read: (key: string) => Uint8Array | undefined,
): BranchRecord | undefined {
  // The API writes one object in a transaction, after side effects such as a quota charge.
  const { key = '', value } = transaction.changes.at(-1) ?? {}
  const isPod = key.startsWith(resourcePrefix(pods))
  if (!isPod && !(transaction.requester && changeableKindOf(key))) return undefined
  const get = (key: string) => parsedObject(read(key))
  const namespace = get(objectKey(namespaces, '', parseKey(key)!.namespace))
  if (!isAutonomous(namespace)) return undefined
  const namespaceUid = namespace!.metadata.uid!
  const write = { transaction, key, namespaceUid, before: get(key), after: parsedObject(value), get }
  return isPod ? podRecord(write) : changeRecord(write)
}

function changeRecord({ transaction, key, namespaceUid, before, after }: Write): ChangeRecord | undefined {
  // The branch's API refuses deletions of these kinds.
  if (!after || (before && isSameContent(before, after, changeableKindOf(key)))) return undefined
  const { message, ...trailers } = parseMessage(transaction.message)
  const subresource = message.split(' ').at(-2)?.split('/')[1] ?? ''
  const user = { ...transaction.requester!, name: transaction.author.user }
  return { type: 'change', subject: key, namespaceUid, before, after, user, subresource, trailers }
}

function podRecord({ transaction, key, namespaceUid, before, after, get }: Write): PodRecord | undefined {
  const pod = after ?? before
  const nodeName = (pod as Pod | undefined)?.spec?.nodeName
  const owner = controllerOf(pod)
  if (!pod || !nodeName || owner?.kind !== 'ReplicaSet') return undefined
  const { namespace = '', uid = '' } = pod.metadata
  const setKey = objectKey(replicasets, namespace, owner.name)
  const replicaSet = get(setKey)
  const deploymentName = replicaSet ? deploymentOf(replicaSet) : formerDeploymentOf(pod, owner.name)
  const subject = deploymentName ? objectKey(deployments, namespace, deploymentName) : setKey
  const head = { subject, namespaceUid, key, uid }
  if (after && !(before as Pod | undefined)?.spec?.nodeName) {
    return replicaSet && { type: 'binding', ...head, pod, replicaSet }
  }
  if (after && after.metadata.deletionTimestamp === before!.metadata.deletionTimestamp) {
    const change = statusChange(before as Pod, after as Pod)
    return change && { type: 'status', ...head, ...change }
  }
  const isConfirmed = transaction.author.user === `system:node:${nodeName}`
  // An eviction is dropped if the node returns, but a pod whose volume has left cannot run there again.
  const isFinal = transaction.requester || transaction.author.user.endsWith(`:${volumeFailoverController}`)
  const isEviction = !isFinal && !isConfirmed && isSilent(get(objectKey(nodes, '', nodeName)) as Node)
  const gracePeriodSeconds = after && (after.metadata.deletionGracePeriodSeconds ?? 0)
  const disruption = podCondition(pod as Pod, 'DisruptionTarget')
  return { type: 'deletion', ...head, gracePeriodSeconds, isEviction, isConfirmed, disruption }
}

function deploymentOf(replicaSet: ApiObject): string | undefined {
  const owner = controllerOf(replicaSet)
  return owner?.kind === 'Deployment' ? owner.name : undefined
}

/** A ReplicaSet beyond the history limit is removed while its last pods are still terminating. */
function formerDeploymentOf(pod: ApiObject, setName: string): string | undefined {
  const suffix = `-${pod.metadata.labels?.['pod-template-hash']}`
  return setName.endsWith(suffix) ? setName.slice(0, -suffix.length) : undefined
}

function isSilent(node: Node | undefined): boolean {
  const ready = node?.status?.conditions?.find(({ type }) => type === 'Ready')
  return verdictOf(node) === 'dead' || ready?.status === 'Unknown'
}

function statusChange(before: Pod, after: Pod): Pick<StatusRecord, 'status' | 'ready'> | undefined {
  const { status } = after
  if (status?.phase !== before.status?.phase || status?.podIP !== before.status?.podIP) return { status }
  if (isReady(before) === isReady(after)) return undefined
  const ready = podCondition(after, 'Ready')
  return millisOf(ready?.lastTransitionTime) - millisOf(status?.startTime) < startupMs ? { status } : { ready }
}
