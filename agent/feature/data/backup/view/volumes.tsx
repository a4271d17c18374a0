import { type ReplicatedVolume, replicatedVolumes, volumeDriver } from '../../../../../api/object/volume-kind.ts'
import type { PersistentVolume, PersistentVolumeClaim } from '../../../../../api/schema/generated/types/core-v1.ts'
import {
  ActionButton,
  Age,
  actionColumn,
  Badge,
  Card,
  type Column,
  chosenNamespace,
  Failure,
  kindAt,
  linkToKey,
  Notes,
  Table,
  useAdmin,
  useAllowed,
  useCollection,
  useLive,
} from '../../../operations/dashboard/browser/view-api.ts'
import type { VolumeBackups } from '../shared/responses.ts'
import { type LocalVolume, localVolumes } from '../shared/volume.ts'
import { BackUp, Restore } from './volume-actions.tsx'

/** Only `claim` is known of a deleted PVC that still has backups. */
type Row = Partial<LocalVolume> & { key: string; claim: string }

const volumeKind = kindAt('v1', 'persistentvolumes', 'PersistentVolume', { isNamespaced: false })
const claimKind = kindAt('v1', 'persistentvolumeclaims', 'PersistentVolumeClaim')
const { group, version, resource, kind } = replicatedVolumes
const replicatedKind = kindAt(`${group}/${version}`, resource, kind, { isNamespaced: false })
const tones = {
  Deleted: 'quiet',
  Excluded: 'quiet',
  'No backup': 'warn',
  Inconsistent: 'warn',
  'Backed up': 'good',
} as const

function stateOf({ node, isExcluded, lastBackupMs, isInconsistent }: Row): keyof typeof tones {
  if (!node) return 'Deleted'
  if (isExcluded) return 'Excluded'
  if (lastBackupMs === undefined) return 'No backup'
  return isInconsistent ? 'Inconsistent' : 'Backed up'
}

const columns: Column<Row>[] = [
  {
    title: 'PVC',
    width: 24,
    value: ({ claim }) => claim,
    show: (volume) => (
      <>
        {volume.claim}
        <span class="phone-only">
          <small>{stateOf(volume)}</small>
        </span>
      </>
    ),
  },
  { title: 'Node', width: 20, value: ({ node = '' }) => node, isMinor: true },
  {
    title: 'Status',
    width: 24,
    value: stateOf,
    show: (volume) => <Badge tone={tones[stateOf(volume)]}>{stateOf(volume)}</Badge>,
    isMinor: true,
  },
  {
    title: 'Last backup',
    width: 14,
    value: ({ lastBackupMs = 0 }) => lastBackupMs,
    show: ({ lastBackupMs }) => (lastBackupMs ? <Age time={new Date(lastBackupMs).toISOString()} /> : '–'),
    isMinor: true,
  },
  actionColumn(22, ({ claim, node }) => (
    <>
      <ActionButton call="volume-restore" dialog={<Restore claim={claim} exists={node !== undefined} />}>
        Restore
      </ActionButton>
      {node && (
        <ActionButton call="volume-backup" dialog={<BackUp claim={claim} />}>
          Back up
        </ActionButton>
      )}
    </>
  )),
]

function useLocalVolumes() {
  const volumes = useCollection(volumeKind, {})
  const claims = useCollection(claimKind, {})
  const byKey = new Map(
    claims.rows.map(({ object }) => [
      `${object.metadata.namespace}/${object.metadata.name}`,
      object as PersistentVolumeClaim,
    ]),
  )
  const persistent = volumes.rows.map(({ object }) => object as PersistentVolume)
  // The kind exists only in a cluster that uses it.
  const isServed = persistent.some(({ spec }) => spec?.csi?.driver === volumeDriver)
  const replicated = useCollection(replicatedKind, isServed ? {} : undefined)
  const byName = new Map(
    replicated.rows.map(({ object }) => [object.metadata.name, object as unknown as ReplicatedVolume]),
  )
  const items = localVolumes(
    persistent,
    (key) => byKey.get(key),
    (name) => byName.get(name),
  )
  return {
    items,
    error: volumes.error ?? claims.error ?? replicated.error,
    isLoading: volumes.isLoading || claims.isLoading,
  }
}

export function Volumes() {
  const { items, error, isLoading } = useLocalVolumes()
  const stored = useAdmin<VolumeBackups>('volume-backup-list')
  const existing = new Set(items.map(({ claim }) => claim))
  const deleted = stored.value?.volumes.filter(({ claim, node }) => !node && !existing.has(claim)) ?? []
  const actions = items.length > 0 && (
    <ActionButton call="volume-backup" dialog={<BackUp />}>
      Back up all
    </ActionButton>
  )
  return (
    <Card title="Volume backups" actions={actions}>
      <Failure error={error ?? stored.error} />
      <Notes lines={stored.value?.problems} />
      <Table<Row>
        label="Volumes"
        items={[...items, ...deleted.map(({ claim }) => ({ claim }))].map((volume) => ({
          ...volume,
          key: volume.claim,
        }))}
        columns={columns}
        isLoading={isLoading}
        empty="No volume is stored on the cluster's own disks."
        link={({ claim, name, isBindMount }) =>
          isBindMount ? linkToKey(volumeKind.id, name!) : linkToKey(claimKind.id, claim)
        }
      />
    </Card>
  )
}

/** For a user who may not list PVs. */
export function NamespaceVolumes() {
  const namespace = useLive(chosenNamespace)
  const { value, error, isLoading } = useAdmin<VolumeBackups>('volume-backup-list', {}, { namespace })
  const mayBackUp = useAllowed({ verb: 'create', resource: 'persistentvolumeclaims', subresource: 'backup', namespace })
  const backUp = actionColumn<Row>(22, ({ claim }) => (
    <ActionButton dialog={<BackUp claim={claim} />}>Back up</ActionButton>
  ))
  const items = (value?.volumes ?? []).map(({ claim, node, lastBackup }) => ({
    key: claim,
    claim,
    node,
    lastBackupMs: lastBackup ? Date.parse(lastBackup) : undefined,
  }))
  return (
    <Card title="Volume backups">
      <Failure error={error} />
      <Notes lines={value?.problems} />
      <Table<Row>
        label="Volumes"
        items={items}
        columns={[...columns.slice(0, -1), ...(mayBackUp ? [backUp] : [])]}
        isLoading={isLoading}
        empty={namespace ? 'This namespace has no volume that can be backed up.' : 'Choose a namespace.'}
        link={({ claim }) => linkToKey(claimKind.id, claim)}
      />
    </Card>
  )
}
