/** Reads the output of btrfs-progs. Pure. */

export interface Subvolume {
  /** Relative to the filesystem's top level. */
  path: string
  /** The transaction that last changed it, and the one that created it. */
  generation: number
  createdGeneration: number
  uuid: string
  parentUuid?: string
  receivedUuid?: string
  /** Only in a list of snapshots (`-s`). */
  createdAtMs?: number
}

/** Of a subvolume's top directory. */
export const subvolumeInode = 256

export const listArguments = ['subvolume', 'list', '-c', '-q', '-R', '-u']

const listLine =
  /^ID \d+ gen (\d+) cgen (\d+) top level 5 (?:otime (\S+) (\S+) )?parent_uuid (\S+) +received_uuid (\S+) +uuid (\S+) +path (\S+)$/

/** The subvolumes of the top level, oldest first. Those that a pod created inside `data` are left out. */
export function parseSubvolumes(output: string): Subvolume[] {
  const optional = (uuid: string | undefined) => (uuid === '-' ? undefined : uuid)
  return output.split('\n').flatMap((line) => {
    const [, generation, created, day, time, parent, received, uuid, path] = listLine.exec(line) ?? []
    if (!path || !uuid) return []
    return {
      path,
      generation: Number(generation),
      createdGeneration: Number(created),
      uuid,
      parentUuid: optional(parent),
      receivedUuid: optional(received),
      createdAtMs: day ? Date.parse(`${day}T${time}Z`) : undefined,
    }
  })
}

/** Taking another snapshot of `data` also counts as a change. */
export function mayDiffer(data: Subvolume, snapshot: Subvolume): boolean {
  if (snapshot.parentUuid === data.uuid) return data.generation > snapshot.createdGeneration
  return data.parentUuid !== snapshot.uuid || data.generation > data.createdGeneration
}
