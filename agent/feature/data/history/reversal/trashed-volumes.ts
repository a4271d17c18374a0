/**
 * Gives recreated PVCs their data from the nodes' trash. The proof of ownership is the UID that the history has for the PVC,
 * which no client can choose. Nothing on a PVC makes a node take a volume out of its trash.
 */

import { provisionsFolders } from '../../../../../api/object/local-path.ts'
import type { ApiObject } from '../../../../../api/object/object.ts'
import { type ReplicatedVolume, replicatedVolumes } from '../../../../../api/object/volume-kind.ts'
import { localPathProvisioner, provisionerAnnotation } from '../../../../control/object/volume-match.ts'
import type { VolumeListing } from '../../volumes/index.ts'
import { lastNodeOf, lastVolumeOf } from '../model/folder-node.ts'
import { awaitedUndo, isReconciled } from '../model/reconcilers.ts'
import { keyOf, living, nameOf, volumeResource } from '../model/stored-object.ts'
import type { Obstacle } from '../shared/kinds.ts'
import { claims, statefulSets, volumes } from './data/cluster-state.ts'
import { plannedState } from './data/planned-state.ts'
import { hasOrdinal, setsOfClaim } from './data/workloads.ts'
import type { Plan, Step, TrashLookup } from './plan/plan.ts'

/** Each node is asked once for a plan. The key '' stands for all nodes. */
const listings = new WeakMap<Plan, Map<string, Promise<VolumeListing>>>()

const ofAnotherClaim = 'is in the trash, but was deleted from another PVC or from an earlier namespace of this name'

type Origin = Pick<VolumeListing['trash'][number], 'volume' | 'owner' | 'claimUid' | 'namespaceUid'>

function originOf({ metadata, spec: { claim, origin } }: ReplicatedVolume): Origin {
  return { volume: metadata!.name!, owner: claim, claimUid: claim.uid, namespaceUid: origin?.namespaceUid }
}

/** Whether the PVC's volume may be a local-path folder. */
export function mayBeFolder({ metadata, spec }: ApiObject): boolean {
  const provisioner = metadata.annotations?.[provisionerAnnotation] ?? localPathProvisioner
  return String(spec?.volumeName).startsWith('pvc-') && provisionsFolders(provisioner)
}

/** Looks for the volume that a PVC of the history had. Undefined if its PV exists, or its data is certainly gone. */
export async function lookInTrash(plan: Plan, claim: ApiObject): Promise<TrashLookup | undefined> {
  const { clusterVolumes, past, store } = plan.inquiry
  const volume = String(claim.spec?.volumeName)
  const present = plan.present(keyOf(volumes, '', volume))
  const replicated = plan.present(keyOf(volumeResource, '', volume)) as ReplicatedVolume | undefined
  if (replicated && !replicated.status.purged && !living(present)) {
    if (present) return { volume, problem: 'is still being deleted' }
    if (!belongsTo(plan, originOf(replicated), claim)) return { volume, problem: ofAnotherClaim }
    return { volume, location: { node: replicated.status.primary, id: volume, isReplicated: true } }
  }
  if (!clusterVolumes || !mayBeFolder(claim) || living(present)) return undefined

  const asked = listings.get(plan) ?? new Map<string, Promise<VolumeListing>>()
  listings.set(plan, asked)
  const ask = (node: string) => {
    if (!asked.has(node)) asked.set(node, clusterVolumes.list(node ? [node] : undefined))
    return asked.get(node)!
  }
  const matches = ({ trash }: VolumeListing) => trash.filter((one) => one.volume === volume)
  const lastNode = await lastNodeOf(past, store.revision, claim)
  const first = await ask(lastNode ?? '')
  // The volume may have moved since it was provisioned.
  const found = matches(matches(first).length > 0 ? first : await ask(''))
  const [own, ...more] = found.filter((one) => belongsTo(plan, one, claim))
  if (own && more.length === 0) return { volume, location: { node: own.node, id: own.id } }
  if (own) return { volume, problem: 'is in the trash more than once' }
  if (found.length > 0) return { volume, problem: ofAnotherClaim }
  const orphan = first.volumes.find(
    ({ name, state, owner }) =>
      name === volume && state === 'orphaned' && owner?.namespace === claim.metadata.namespace,
  )
  if (orphan) {
    const command = `skein volumes manifest ${volume} --node ${orphan.node} | kubectl create -f -`
    return { volume, problem: `is an orphaned folder on ${orphan.node}`, command }
  }
  const silent = first.unanswered.map(({ node }) => node)
  if (silent.length > 0)
    return { volume, problem: `may be in the trash of a node that does not respond (${silent.join(', ')})` }
  if (lastNode && !plan.present(keyOf('nodes', '', lastNode))) {
    const time = await lastBackupOf(plan, claim)
    const backup = time ? `; its last backup is of ${time.slice(0, 19)}Z` : ''
    return {
      volume,
      problem: `may be in the trash of the removed node ${lastNode}, if that joins again with its disk${backup}`,
    }
  }
  return present?.spec?.persistentVolumeReclaimPolicy === 'Delete'
    ? { volume, problem: 'is still being deleted' }
    : undefined
}

async function lastBackupOf({ inquiry: { past, store } }: Plan, claim: ApiObject): Promise<string | undefined> {
  return (await lastVolumeOf(past, store.revision, claim))?.metadata?.annotations?.['skein.local/last-backup']
}

function belongsTo(plan: Plan, trashed: Origin, { metadata }: ApiObject): boolean {
  const namespace = plan.present(keyOf('namespaces', '', metadata.namespace!))
  const isSameClaim = trashed.claimUid === metadata.uid
  // The PVC can then only be created together with its own namespace.
  if (namespace === undefined) return isSameClaim
  // A namespace that a reconciler has installed again has the same purpose, although its UID differs.
  const successor = plan.present(keyOf(claims, metadata.namespace!, metadata.name!))
  const isAwaited = successor !== undefined && awaitedUndo(successor) !== undefined
  if (isSameClaim && (isAwaited || isReconciled(namespace) || isReconciled(successor))) return true
  // A PVC that was restored once already has a new UID, but its volume is still named after the first one.
  const isFirstClaim = trashed.volume === `pvc-${metadata.uid}` && trashed.owner?.name === metadata.name
  return namespace.metadata.uid === trashed.namespaceUid && (isSameClaim || isFirstClaim)
}

/** Fills `plan.trashed` and `plan.lastBackups` for the PVCs that the plan recreates. */
export async function findTrashedVolumes(plan: Plan): Promise<void> {
  const recreated = [...plan.steps.values()].filter(({ name, now }) => name.resource === claims && !now)
  await Promise.all(
    recreated.map(async ({ key, wanted }) => {
      const lookup = await lookInTrash(plan, wanted!)
      if (lookup) return void plan.trashed.set(key, lookup)
      const time = await lastBackupOf(plan, wanted!)
      if (time) plan.lastBackups.set(key, time)
    }),
  )
}

/** A StatefulSet that is scaled up or comes back creates empty PVCs, even where the trash has an ordinal's data. */
export async function noteTrashedOrdinals(plan: Plan): Promise<void> {
  const { clusterVolumes, registry } = plan.inquiry
  const steps = [...plan.steps.values()]
  const createsClaims = ({ name, now, wanted }: Step) =>
    name.resource === statefulSets &&
    wanted?.spec?.volumeClaimTemplates &&
    Number(wanted.spec.replicas) > Number(now?.spec?.replicas ?? 0)
  if (!clusterVolumes || !steps.some(createsClaims)) return
  const { trash } = await clusterVolumes.list()
  const state = plannedState(registry, steps)
  const replicated = (registry.view().list(replicatedVolumes) as unknown as ReplicatedVolume[]).filter(
    ({ status }) => status.trashedAt && !status.purged,
  )
  for (const { owner, volume, namespaceUid } of [...trash, ...replicated.map(originOf)]) {
    if (
      !owner ||
      !namespaceUid ||
      plan.present(keyOf('namespaces', '', owner.namespace))?.metadata.uid !== namespaceUid
    )
      continue
    const key = keyOf(claims, owner.namespace, owner.name)
    const isNeeded = setsOfClaim(state, owner.namespace, owner.name).some(
      (set) => plan.steps.has(set.key) && hasOrdinal(set.object, set.ordinal),
    )
    if (isNeeded && state.get(key) === undefined)
      plan.note(
        key,
        `is created empty by its StatefulSet; its earlier data is in the trash, as volume ${volume}: restore the PVC by its name to get that back`,
      )
  }
}

export function pendingAdvice(key: string, volume: string, problem: string, command?: string): string {
  const { namespace, name } = nameOf(key)!
  return `it waits for its volume ${volume}, which ${problem}. An administrator can bring the data back with ${command ?? `skein volumes undelete ${volume} --pvc ${namespace}/${name}`}. For an empty volume, delete the PVC and create it again`
}

/** Call it after the plan is written. Returns the PVCs that did not get their volume. */
export async function undeleteVolumes(plan: Plan): Promise<Obstacle[]> {
  const failures: Obstacle[] = []
  // The UIDs are read before the first wait, while the PVCs are still those that the plan created.
  const created = [...plan.trashed].map(([key, lookup]) => ({
    key,
    lookup,
    claimUid: plan.present(key)?.metadata.uid ?? '',
  }))
  for (const { key, lookup, claimUid } of created) {
    if (!lookup.location || !plan.steps.has(key)) continue
    const { node, id, isReplicated } = lookup.location
    const claim = nameOf(key)!
    try {
      const pvc = `${claim.namespace}/${claim.name}`
      if (isReplicated) await plan.inquiry.undeleteReplicated!(id, pvc, claimUid)
      else await plan.inquiry.clusterVolumes!.undelete(node, { id, pvc, claimUid })
    } catch (error) {
      const problem = `node ${node} failed to take out of the trash (${(error as Error).message})`
      failures.push({ ...claim, message: pendingAdvice(key, lookup.volume, problem) })
    }
  }
  return failures
}
