import type { Client } from '../../../../../api/client/client.ts'
import { ignoreNotFound } from '../../../../../api/object/api-error.ts'
import { replicatedVolumes, type VolumeSource, volumeDriver } from '../../../../../api/object/volume-kind.ts'
import { persistentvolumeclaims, persistentvolumes } from '../../../../../api/schema/generated/resources.ts'
import type { PersistentVolumeClaim } from '../../../../../api/schema/generated/types/core-v1.ts'
import { quantityValue } from '../../../../../api/schema/quantity.ts'
import { contentNameOf, handleOf, isBoundTo, snapshotContents, snapshotGroup, volumeSnapshots } from './kinds.ts'

type Waiting = { waiting: string }
type Found = { source: VolumeSource; sizeBytes: number } | Waiting

/** The first content that a PVC asks for, or why it cannot be provisioned yet. A source is always in the PVC's namespace. */
export async function resolveDataSource(
  client: Client,
  { metadata, spec }: PersistentVolumeClaim,
): Promise<{ source?: VolumeSource } | Waiting> {
  const reference = spec?.dataSourceRef ?? spec?.dataSource
  if (!reference) return {}
  const namespace = metadata!.namespace!
  if ((spec?.dataSourceRef?.namespace || namespace) !== namespace)
    return { waiting: 'the data source must be in the namespace of the PVC' }
  const { apiGroup, kind, name } = reference
  const isClaim = !apiGroup && kind === 'PersistentVolumeClaim'
  if (!isClaim && (apiGroup !== snapshotGroup || kind !== volumeSnapshots.kind))
    return { waiting: `waiting for a volume populator that handles the kind ${kind}` }
  const found = await (isClaim ? ofClaim : ofSnapshot)(client, namespace, name)
  if ('waiting' in found) return { waiting: `the ${kind} ${name} ${found.waiting}` }
  if (quantityValue(String(spec?.resources?.requests?.storage ?? 0)) >= found.sizeBytes) return { source: found.source }
  const size = `${Math.ceil(found.sizeBytes / 2 ** 20)}Mi`
  return { waiting: `the ${kind} ${name} is larger than this PVC: create the PVC again with at least ${size}` }
}

async function ofClaim(client: Client, namespace: string, name: string): Promise<Found> {
  const claim = await client.resource(persistentvolumeclaims, namespace).get(name).catch(ignoreNotFound)
  if (!claim || claim.metadata?.deletionTimestamp) return { waiting: 'does not exist or is being deleted' }
  const volume = claim.spec?.volumeName
  const bound = volume ? await client.resource(persistentvolumes).get(volume).catch(ignoreNotFound) : undefined
  if (!volume || !bound || bound.spec?.claimRef?.uid !== claim.metadata?.uid) return { waiting: 'is not bound yet' }
  if (bound.spec?.csi?.driver !== volumeDriver)
    return { waiting: 'cannot be cloned, because it is neither copied nor mirrored: see skein volumes convert' }
  const stored = await client.resource(replicatedVolumes).get(volume).catch(ignoreNotFound)
  if (!stored?.status.populated) return { waiting: 'has no data yet' }
  return { source: { kind: 'clone', volume }, sizeBytes: quantityValue(String(bound.spec.capacity?.storage ?? 0)) }
}

async function ofSnapshot(client: Client, namespace: string, name: string): Promise<Found> {
  const snapshot = await client.resource(volumeSnapshots, namespace).get(name).catch(ignoreNotFound)
  if (!snapshot) return { waiting: 'does not exist' }
  const content = await client.resource(snapshotContents).get(contentNameOf(snapshot)).catch(ignoreNotFound)
  if (!content?.status?.readyToUse || !isBoundTo(content, snapshot)) return { waiting: 'is not ready' }
  if (content.spec.driver !== volumeDriver) return { waiting: `belongs to the driver ${content.spec.driver}` }
  if (content.metadata?.deletionTimestamp) return { waiting: 'is being deleted' }
  return { source: { kind: 'snapshot', ...handleOf(content) }, sizeBytes: content.status.restoreSize ?? 0 }
}
