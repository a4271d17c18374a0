/** Why a pod has no node. */
import { nodes, persistentvolumeclaims, pods } from '../../../../../../api/schema/generated/resources.ts'
import type { Node, Pod } from '../../../../../../api/schema/generated/types/core-v1.ts'
import { isEligibleNode } from '../../../../../control/object/eligible-node.ts'
import { nameOf } from '../../../../../control/object/meta.ts'
import { matchesNodeAffinity } from '../../../../../control/object/node-selector.ts'
import { isFinished, podCondition } from '../../../../../control/object/pod.ts'
import { claimNamesOf } from '../../../../../control/object/pod-pvcs.ts'
import { untoleratedTaint } from '../../../../../control/object/taint.ts'
import { namesText } from '../../../cluster-health/index.ts'
import {
  byMessage,
  type Diagnosis,
  inTemplate,
  type Objects,
  ownerOf,
  ownFault,
  readable,
  safe,
  targetOf,
} from './objects.ts'

export const isNodeReady = (node?: Node): boolean =>
  node?.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') ?? false

const prefix = 'its pod cannot be scheduled'

export function unscheduled(objects: Objects, pod: Pod): Diagnosis | undefined {
  const { schedulingGates: [gate] = [], schedulerName = 'default-scheduler' } = pod.spec!
  const edit = inTemplate(pod)
  if (gate) return ownFault(`its pod has the scheduling gate ${safe(gate.name)}`, `remove the gate ${edit}`)
  const condition = podCondition(pod, 'PodScheduled')
  if (!condition && schedulerName !== 'default-scheduler')
    return ownFault(`the scheduler ${safe(schedulerName)} does not place its pod`, `remove schedulerName ${edit}`)
  if (condition?.status !== 'False') return undefined
  const volumes = claimNamesOf(pod).flatMap((name) => {
    const claim = readable(objects, persistentvolumeclaims, name)
    const { primary, replicated, isShared } = (claim && objects.volumeOf(claim)) ?? {}
    if (isShared) return []
    const isUser = (other: Pod) => other.spec?.nodeName && !isFinished(other) && claimNamesOf(other).includes(name)
    const isExclusive = claim?.spec?.accessModes?.includes('ReadWriteOncePod')
    const holders = objects.list(pods)?.filter(isUser) ?? []
    // A replicated volume that no pod holds follows its next pod.
    const server = replicated && holders.length === 0 ? undefined : primary
    return claim ? { name, primary, server, isExclusive, holders, isMoving: !!replicated?.handover } : []
  })
  const all = objects.list(nodes)
  const isSilent = (name?: string) => name && all && !isNodeReady(all.find((node) => nameOf(node) === name))
  // The pods and volumes of a failed server are that server's incident, and must not be deleted.
  if (volumes.some(({ primary }) => isSilent(primary)))
    return { because: `${prefix}: the server of its volume is not ready`, remedy: 'see skein volumes list' }
  if (volumes.some(({ isMoving }) => isMoving)) return undefined
  const servers = [...new Set(volumes.flatMap(({ server }) => server ?? []))]
  const candidates = all?.filter((node) => servers.length === 0 || servers.includes(nameOf(node)))
  const places = volumes.map(({ name, server, holders }) => {
    const held = holders.length > 0 ? `held by the pod ${namesText(holders.map(nameOf))}` : 'stored'
    return `its PVC ${name} is ${held}${server ? ` on ${server}` : ''}`
  })
  const indirect = (because: string, remedy: string): Diagnosis => ({ ...ownFault(because, remedy), isIndirect: true })
  const holders = [...new Set(volumes.flatMap((one) => one.holders))]
  if (servers.length > 1)
    return indirect(
      `${prefix}: ${places.join(', and ')}`,
      `a volume is mounted on one server at a time, so mount each PVC in a pod of its own ${edit}`,
    )
  const reason = byNodes(pod, candidates) ?? bySchedulerMessage(pod, condition.message)
  const index = volumes.findIndex((one) => (one.server || one.isExclusive) && one.holders.length > 0)
  if (index < 0) {
    const place = places.find((_, at) => volumes[at]!.server)
    const details = [place, reason?.because].filter(Boolean).join(', and ')
    const remedy = `change its resource requests or placement rules ${edit}`
    return { remedy, ...reason, because: details ? `${prefix}: ${details}` : prefix }
  }
  const because = `${prefix}: ${places[index]}${reason ? `, and ${reason.because}` : ''}`
  const names = holders.map(nameOf).join(' ')
  if (candidates?.length === 1 && candidates[0]!.spec?.unschedulable)
    return indirect(
      because,
      `the volume moves only when all its pods have stopped: accept a short outage with kubectl delete pod ${names} -n ${pod.metadata!.namespace}, or end the drain with kubectl uncordon ${servers[0]}`,
    )
  const hashOf = ({ metadata }: Pod) => metadata?.labels?.['pod-template-hash']
  if (holders.every((one) => ownerOf(one) === ownerOf(pod) && hashOf(one) !== hashOf(pod)) && !reason?.isOwnFault)
    return indirect(
      because,
      `stop the old pod first in each rollout: kubectl patch ${targetOf(pod)} -p '{"spec":{"strategy":{"type":"Recreate","rollingUpdate":null}}}'`,
    )
  return indirect(because, reason?.remedy ?? `give it a PVC of its own ${edit}`)
}

/** The scheduler's message names neither a taint nor a node. */
function byNodes(pod: Pod, candidates: Node[] = []): Diagnosis | undefined {
  if (candidates.length === 0) return undefined
  const edit = inTemplate(pod)
  const selected = candidates.filter((node) => matchesNodeAffinity(pod, node))
  if (selected.length === 0) {
    const pairs = Object.entries(pod.spec!.nodeSelector ?? {}).map(([key, value]) => `${safe(key)}=${safe(value)}`)
    const rule = pairs.length > 0 ? `selector ${namesText(pairs)}` : 'affinity'
    return ownFault(`no usable node matches its node ${rule}`, `label a node, or correct that rule ${edit}`)
  }
  const eligible = selected.filter((node) => isEligibleNode(pod, node))
  if (eligible.length === 0) {
    const node = nameOf(selected[0]!)
    const taints = selected[0]!.spec!.taints!.filter(({ key }) => !key.startsWith('node.kubernetes.io/'))
    const key = safe(untoleratedTaint(taints, pod.spec!.tolerations)?.key)
    const removal = key.includes('skein.local/') ? '' : `, or remove the taint with kubectl taint node ${node} ${key}-`
    return { because: `it does not tolerate the taint ${key} of ${node}`, remedy: `add a toleration ${edit}${removal}` }
  }
  if (!eligible.every((node) => node.spec?.unschedulable)) return undefined
  const node = nameOf(eligible[0]!)
  return { because: `${node} is cordoned`, remedy: `end its maintenance with kubectl uncordon ${node}` }
}

/** In the order of how close a node came to fitting. */
function bySchedulerMessage(pod: Pod, message?: string): Diagnosis | undefined {
  const row = (because: string, remedy: string): Diagnosis => ({
    because,
    remedy: `${remedy} ${inTemplate(pod)}, or add a server`,
  })
  const storage = (because: string): Diagnosis => ({
    because,
    remedy: 'change the PVC, or add a server that can hold it',
  })
  return byMessage(message, [
    [/anti-affinity rules/, () => row('pod anti-affinity leaves it no node', 'relax that rule')],
    [/pod affinity rules/, () => row('no node satisfies its pod affinity', 'correct that rule')],
    [/topology spread/, () => row('no node satisfies its topology spread constraints', 'relax them')],
    [/enough free storage/, () => storage('no node has enough free storage for its PVC')],
    [/find available persistent volumes/, () => storage('no PersistentVolume matches its PVC')],
    [/Insufficient ([\w./-]*\w)/, (name) => row(`no node has enough free ${name}`, 'lower its resource requests')],
    [/Too many pods/, () => ({ because: 'the nodes have their maximum of pods', remedy: 'add a server' })],
    [/free ports/, () => row('its hostPort is in use', 'change the hostPort')],
    [/the volume's mirror/, () => storage('no second server can hold the mirror of its PVC')],
    [/replicated volume|volume-holder/, () => storage('no node supports its replicated volume')],
  ])
}
