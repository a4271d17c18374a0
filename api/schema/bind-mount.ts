/**
 * A PV that records a writable bind mount of a Compose project, so that volume backups know of it. Nothing mounts this PV:
 * it is reserved for a name that no PVC can have. A tenant can therefore neither claim it nor share its backups' name.
 */
export const bindMountAnnotation = 'skein.local/bind-mount'
/** On these PVs, and on all other objects of the project. */
export const composeProjectLabel = 'skein.local/compose-project'
export const bindMountPrefix = 'bind..'
/** On the record of another project's volume: the name of the PV whose directory it is. */
export const sharedVolumeAnnotation = 'skein.local/shared-volume'

/** A directory below the project's directory, a directory elsewhere, or something that backups cannot read, such as a file. */
export type BindMountKind = 'project' | 'outside' | 'other'

interface Volume {
  metadata?: { annotations?: Record<string, string> }
  spec?: { claimRef?: { namespace?: string; name?: string } }
}

/** Undefined for any other PV. */
export function bindMountKindOf({ metadata, spec }: Volume): BindMountKind | undefined {
  const kind = metadata?.annotations?.[bindMountAnnotation]
  if (kind === undefined || !spec?.claimRef?.name?.startsWith(bindMountPrefix)) return undefined
  return kind === 'project' || kind === 'outside' ? kind : 'other'
}

export function sharedVolumeOf(volume: Volume): string | undefined {
  return bindMountKindOf(volume) && volume.metadata!.annotations![sharedVolumeAnnotation]
}

/** The other projects that mount the directory of the PV with this name. */
export function projectsSharing(name: string, volumes: readonly Volume[]): string[] {
  return volumes.filter((volume) => sharedVolumeOf(volume) === name).map(({ spec }) => spec!.claimRef!.namespace!)
}

/** An administrator overrides the default with the annotation `skein.local/backup`. `uncovered` is reported, and `excluded` is not. */
export function bindMountCoverage(volume: Volume): 'included' | 'excluded' | 'uncovered' {
  const [kind, choice] = [bindMountKindOf(volume), volume.metadata?.annotations?.['skein.local/backup']]
  if (choice === 'false') return 'excluded'
  return kind === 'project' || (kind === 'outside' && choice === 'true') ? 'included' : 'uncovered'
}

/** The key of the node that has last backed up or restored the directory. Undefined if backups do not include it, or it has none. */
export function backupHolderOf(volume: Volume): string | undefined {
  const { annotations } = volume.metadata ?? {}
  const hasBackup = bindMountCoverage(volume) === 'included' && annotations!['skein.local/last-backup']
  return hasBackup ? annotations!['skein.local/backup-holder'] : undefined
}
