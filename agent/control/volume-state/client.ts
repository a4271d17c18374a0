import type { Client, ReadOptions, ResourceClient, WriteOptions } from '../../../api/client/client.ts'
import { ApiError, isReason } from '../../../api/object/api-error.ts'
import type { KubernetesObject } from '../../../api/object/object.ts'
import type { ResourceRef } from '../../../api/object/resource-ref.ts'
import {
  type ReplicatedVolume,
  replicatedVolumes,
  type SiteOwner,
  siteOwnerOf,
  type VolumeRecord,
} from '../../../api/object/volume-kind.ts'
import { type RecordChange, type SiteLogClient, type SiteLogs, StoreError } from '../../framework/state/site-logs.ts'
import type { ControlContext } from '../controller-runtime/context.ts'
import { isEquivalent } from '../object/equal.ts'
import { type Fence, fencePrefix } from '../object/fencing.ts'
import { nameOf } from '../object/meta.ts'
import { withOwnRecord } from './copies.ts'
import {
  isSameLog,
  needsFence,
  proposalFor,
  recordKeyOf,
  type StoredRecord,
  withOwner,
  withRecord,
} from './ownership.ts'

type Volumes = ResourceClient<ReplicatedVolume>

const locally = { resourceVersion: '0' }

/**
 * A client whose `get` and `update` of a Volume use the site's log if that owns the status. They then need the site's quorum
 * instead of the cluster's, unless the spec changes. Lists and watches show the store's copy.
 */
export function withSiteVolumes(client: Client, logs: SiteLogs | undefined): Client {
  if (!logs) return client
  return {
    as: (user) => withSiteVolumes(client.as(user), logs),
    fenced: (term) => withSiteVolumes(client.fenced(term), logs),
    dependentsOf: (uid, namespace) => client.dependentsOf(uid, namespace),
    resource<T extends KubernetesObject>(ref: ResourceRef<T>, namespace?: string): ResourceClient<T> {
      const inner = client.resource(ref, namespace)
      if ((ref as ResourceRef) !== replicatedVolumes) return inner
      const stored = inner as unknown as Volumes
      const routed: Partial<Volumes> = {
        get: (name, options) => get(stored, logs, name, options),
        update: (volume, options) => update(stored, logs, volume, options),
      }
      return new Proxy(inner, { get: (_, verb: keyof Volumes) => routed[verb] ?? stored[verb]?.bind(stored) })
    },
  }
}

/** For the controllers that write Volumes. */
export const siteVolumeContext = (context: ControlContext): ControlContext => ({
  ...context,
  client: withSiteVolumes(context.client, context.siteLogs),
})

async function get(stored: Volumes, logs: SiteLogs, name: string, options?: ReadOptions): Promise<ReplicatedVolume> {
  if (options?.resourceVersion) return withOwnRecord(await stored.get(name, options), logs)
  const fromLog = async (volume: ReplicatedVolume): Promise<{ volume: ReplicatedVolume; isCurrent: boolean }> => {
    const owner = siteOwnerOf(volume)
    const log = logOf(logs, owner)
    if (!owner || !log) return { volume, isCurrent: false }
    const record = await readRecord(log, volume).catch(failure(volume))
    return {
      volume: withRecord(volume, owner, record),
      isCurrent: record !== undefined && record.value.returnedAfter === undefined,
    }
  }
  try {
    const { volume, isCurrent } = await fromLog(await get(stored, logs, name, locally))
    if (isCurrent) return volume
  } catch (error) {
    // This node may not have the Volume yet.
    if (!isReason(error, 'NotFound')) throw error
  }
  return (await fromLog(await stored.get(name))).volume
}

async function update(
  stored: Volumes,
  logs: SiteLogs,
  volume: ReplicatedVolume,
  options?: WriteOptions,
): Promise<ReplicatedVolume> {
  const owner = siteOwnerOf(volume)
  if (!owner) return stored.update(volume, options)
  const log = logOf(logs, owner)
  if (!log) throw conflict(volume)
  const { record, changes } = await propose(log, volume)
  let object = await stored.get(nameOf(volume), locally)
  // The spec goes first, because a holder that sees the state of a refill needs its source.
  if (!isEquivalent(object.spec, volume.spec)) {
    if (object.metadata?.resourceVersion !== volume.metadata?.resourceVersion) throw conflict(volume)
    object = await stored.update({ ...object, spec: volume.spec }, options)
  }
  const writes = !options?.dryRun && !Bun.deepEquals(record.value.status, volume.status)
  const version = writes ? await log.commit(changes).catch(failure(volume)) : record.version
  return withOwner(object, { ...owner, version }, volume.status)
}

/**
 * Stores the status of all these Volumes or of none, if one site's log owns them all. The cluster's store has no such commit, so
 * other Volumes are stored one by one with `updateOne`.
 */
export async function updateTogether(
  logs: SiteLogs | undefined,
  volumes: readonly ReplicatedVolume[],
  updateOne: (volume: ReplicatedVolume) => Promise<unknown>,
): Promise<void> {
  const owners = volumes.map(siteOwnerOf)
  const log = logOf(logs, owners[0])
  if (log && volumes.length > 1 && owners.every((owner) => isSameLog(owner, owners[0]))) {
    const proposals = await Promise.all(volumes.map((volume) => propose(log, volume)))
    await log.commit(proposals.flatMap(({ changes }) => changes)).catch(failure(volumes[0]!))
  } else for (const volume of volumes) await updateOne(volume)
}

async function propose(
  log: SiteLogClient,
  volume: ReplicatedVolume,
): Promise<{ record: StoredRecord; changes: RecordChange[] }> {
  const record = await readRecord(log, volume).catch(failure(volume))
  if (!record) throw conflict(volume)
  const before = record.value.status
  const fences = needsFence(volume, before) ? await log.list<Fence>(fencePrefix).catch(failure(volume)) : []
  const changes = proposalFor(volume, record, fences)
  if (changes === 'changed') throw conflict(volume)
  if (changes === 'not-fenced') throw conflict(volume, `${before.primary} is not fenced, and may still be writing`)
  return { record, changes }
}

/** Undefined once that log has been given up. */
export function logOf(logs: SiteLogs | undefined, owner: SiteOwner | undefined): SiteLogClient | undefined {
  const log = owner && logs?.of(owner.site)
  return log?.generation === owner?.generation ? log : undefined
}

async function readRecord(log: SiteLogClient, volume: ReplicatedVolume): Promise<StoredRecord | undefined> {
  const key = recordKeyOf(volume)
  return (await log.list<VolumeRecord>(key)).find((record) => record.key === key)
}

const conflict = (volume: ReplicatedVolume, reason = 'it has changed; try again'): ApiError =>
  new ApiError(409, 'Conflict', `the Volume ${nameOf(volume)} was not updated: ${reason}`)

export const siteQuorumAdvice = (site: string): string =>
  `start and connect the servers of site ${site}. If only one is left, run skein site takeover on it; if none is, run skein site lost ${site}`

const failure =
  (volume: ReplicatedVolume) =>
  (error: unknown): never => {
    if (!(error instanceof StoreError)) throw error
    if (error.code === 'PreconditionFailed') throw conflict(volume)
    const advice = error.code === 'NoQuorum' ? `: ${siteQuorumAdvice(siteOwnerOf(volume)!.site)}` : ''
    throw new ApiError(503, 'ServiceUnavailable', error.message + advice)
  }
