import { type ApiObject, valueAt } from '../../../../../api/object/object.ts'
import type { Job } from '../../../../../api/schema/generated/types/batch-v1.ts'
import type { PersistentVolume, Service } from '../../../../../api/schema/generated/types/core-v1.ts'
import { formerAddressesAnnotation, fromPoolAnnotation } from '../../../network/load-balancer/light-index.ts'
import { awaitsOrphanAnnotation } from '../../volumes/light-index.ts'
import { awaitsUndoAnnotation } from '../model/reconcilers.ts'
import { keyOf, living } from '../model/stored-object.ts'
import { annotation, type Path, without } from './plan/content.ts'
import type { Plan, Step } from './plan/plan.ts'
import { pendingAdvice } from './trashed-volumes.ts'

export const serviceAddresses: Path[] = [
  ['spec', 'clusterIP'],
  ['spec', 'clusterIPs'],
]

export const bindingAnnotations = [
  'pv.kubernetes.io/bind-completed',
  'pv.kubernetes.io/bound-by-controller',
  'volume.kubernetes.io/selected-node',
  'volume.kubernetes.io/storage-provisioner',
  'volume.beta.kubernetes.io/storage-provisioner',
  awaitsUndoAnnotation,
  awaitsOrphanAnnotation,
].map(annotation)

/** A job finds its pods by its uid. */
export const jobSelection: Path[] = ['controller-uid', 'batch.kubernetes.io/controller-uid'].flatMap((label) => [
  ['metadata', 'labels', label],
  ['spec', 'selector', 'matchLabels', label],
  ['spec', 'template', 'metadata', 'labels', label],
])

/**
 * Recreates the deleted objects whose owner is recreated. An operator could not regenerate a password or a PVC's data.
 */
export function createDependents(plan: Plan, gone: Map<string, ApiObject>): void {
  const uids = new Set([...plan.steps.values()].flatMap(({ now, wanted }) => (now ? [] : wanted!.metadata.uid)))
  for (const { metadata } of plan.terminating.values()) uids.add(metadata.uid)
  for (let size = 0; size !== uids.size;) {
    size = uids.size
    for (const [key, object] of gone) {
      if (!object.metadata.ownerReferences?.some(({ uid }) => uids.has(uid))) continue
      gone.delete(key)
      uids.add(object.metadata.uid)
      plan.create(key, object)
    }
  }
}

/** Returns the fields to drop when an object of this kind is recreated, or undefined if it must not be recreated. */
type Revival = (plan: Plan, step: Step, object: ApiObject) => Path[] | undefined

const revivals: Record<string, Revival | undefined> = {
  persistentvolumeclaims: reviveClaim,
  persistentvolumes(plan, { key }, { spec }) {
    if (spec?.persistentVolumeReclaimPolicy === 'Delete') plan.note(key, 'had the policy Delete: its data may be gone')
    return claimIdentity
  },
  services(plan, { key }, { spec }) {
    if (!plan.present(keyOf('ipaddresses.networking.k8s.io', '', String(spec?.clusterIP)))) return []
    plan.note(key, `gets another address: ${spec?.clusterIP} is taken`)
    return serviceAddresses
  },
  'jobs.batch'(plan, { key }, object) {
    const { spec, status } = object as unknown as Job
    const hasEnded = status?.conditions?.some(
      ({ type, status }) => ['Complete', 'Failed'].includes(type) && status === 'True',
    )
    if (hasEnded) return staysAway(plan, key)
    return spec?.manualSelector ? [] : jobSelection
  },
  pods(plan, { key }, { spec, status }) {
    // Pod status is not kept for long, so a pod that runs only once may have run already.
    if (spec?.restartPolicy !== 'Always' && status?.phase !== 'Running') return staysAway(plan, key)
    const hasNode = plan.present(keyOf('nodes', '', String(spec?.nodeName))) !== undefined
    return [['spec', 'ephemeralContainers'], ...(hasNode ? [] : [['spec', 'nodeName']])]
  },
  secrets(plan, { key }, { type }) {
    if (type !== 'kubernetes.io/service-account-token') return []
    plan.note(key, 'gets a new token')
    return [['data', 'token'], annotation('kubernetes.io/service-account.uid')]
  },
  'volumesnapshots.snapshot.storage.k8s.io'(plan, { key }, { spec }) {
    if (valueAt(spec, ['source', 'persistentVolumeClaimName']))
      plan.note(key, "is taken again: it will hold the PVC's current data, not the earlier data")
    return []
  },
  nodes(plan, { key }) {
    plan.note(key, 'is not restored: a node registers automatically')
    return undefined
  },
}

function staysAway(plan: Plan, key: string): undefined {
  plan.note(key, 'is not restored: it would run again')
  return undefined
}

/** Adapts the objects that are recreated to the current cluster. */
export function adaptRecreated(plan: Plan): void {
  for (const step of [...plan.steps.values()]) {
    const revival = revivals[step.name.resource]
    if (step.now !== undefined || revival === undefined) continue
    const dropped = revival(plan, step, step.wanted!)
    if (dropped === undefined) plan.steps.delete(step.key)
    else step.wanted = withFormerAddresses(without(step.wanted!, dropped), step.wanted!)
  }
}

/** The addresses that a Service has from a pool, separated by commas. Empty for any other object. */
export function poolAddressesOf(object: ApiObject): string {
  const { metadata, status } = object as unknown as Service
  if (!metadata?.annotations?.[fromPoolAnnotation]) return ''
  return (status?.loadBalancer?.ingress ?? []).flatMap(({ ip }) => ip ?? []).join()
}

/** Asks the pool for the addresses that the Service had before. */
export function withFormerAddresses(object: ApiObject, before: ApiObject): ApiObject {
  const addresses = poolAddressesOf(before)
  if (!addresses) return object
  const annotations = { ...object.metadata.annotations, [formerAddressesAnnotation]: addresses }
  return { ...object, metadata: { ...object.metadata, annotations } }
}

/** Without these fields, a volume binds to any PVC of that name. */
const claimIdentity: Path[] = [
  ['spec', 'claimRef', 'uid'],
  ['spec', 'claimRef', 'resourceVersion'],
]

export function reviveClaim(plan: Plan, { key, name }: Step, claim: ApiObject): Path[] {
  const volumeName = claim.spec?.volumeName as string | undefined
  if (!volumeName) return bindingAnnotations
  const trashed = plan.trashed.get(key)
  if (trashed) {
    if (trashed.location) {
      const { node } = trashed.location
      const promote = `is back, but its primary ${node} was removed: see skein volumes show ${name.namespace}/${name.name}`
      const isRemoved = trashed.location.isReplicated && !plan.present(keyOf('nodes', '', node))
      plan.note(key, isRemoved ? promote : `gets its data back from the trash of node ${node}`)
    } else plan.unfinished.set(key, pendingAdvice(key, volumeName, trashed.problem, trashed.command))
    // A PVC that names its volume is never given an empty one.
    return bindingAnnotations
  }
  const volumeKey = keyOf('persistentvolumes', '', volumeName)
  const planned = plan.steps.get(volumeKey)
  const now = living(plan.present(volumeKey))
  const volume = planned ? planned.wanted : now
  const ref = (volume as PersistentVolume | undefined)?.spec?.claimRef
  if (volume === undefined || (ref && (ref.namespace !== name.namespace || ref.name !== name.name))) {
    const time = plan.lastBackups.get(key)
    // Without the time, a restore would take a backup of the new, empty volume.
    const restore = `skein volumes restore ${name.namespace}/${name.name} --replace --as-of ${time?.slice(0, 19)}Z`
    const gone = time ? `is gone. To get its last backup, stop the workload and run ${restore}` : 'is gone'
    plan.note(key, `is restored without its data: volume ${volumeName} ${volume ? 'belongs to another PVC' : gone}`)
    return [...bindingAnnotations, ['spec', 'volumeName']]
  }
  if (now === undefined || !ref?.uid) return bindingAnnotations
  if (now.spec?.persistentVolumeReclaimPolicy === 'Delete') {
    plan.note(key, `gets volume ${volumeName}, which was about to be deleted: check that its data is intact`)
  }
  if (plan.inquiry.rights.may('update', { resource: 'persistentvolumes', namespace: '', name: volumeName })) {
    const wanted = without(volume, claimIdentity)
    // The volume stays Released until the binder has seen it, and in that moment its provisioner would delete it.
    if (wanted.spec!.persistentVolumeReclaimPolicy !== 'Retain') {
      wanted.spec!.persistentVolumeReclaimPolicy = 'Retain'
      plan.note(volumeKey, 'has the policy Retain afterwards, so that it is not deleted before it is bound again')
    }
    plan.add({ key: volumeKey, now, wanted })
  } else plan.note(key, `waits until an administrator removes spec.claimRef.uid from volume ${volumeName}`)
  return bindingAnnotations
}
