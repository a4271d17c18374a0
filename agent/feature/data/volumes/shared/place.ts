/** A place that holds or may hold a volume's data. It is printed as JSON and served by the API: fields are only added. */
export interface Place {
  /**
   * `image`: the primary's. `orphan`: an image that no Volume assigns to its node. `trash`: a deleted folder. `backup`: the
   * newest backup, or the one that a person chose.
   */
  kind: 'folder' | 'image' | 'mirror' | 'copy' | 'orphan' | 'diverged' | 'trash' | 'backup'
  /** Absent for a backup. */
  node?: string
  /** Of an orphan, a diverged version, a deleted folder or a backup: the name that commands take. */
  name?: string
  /** `absent`: its node does not respond, or has not joined again. `unread`: its node has not opened it yet. */
  state: 'present' | 'damaged' | 'absent' | 'unread'
  /** It has every acknowledged write. */
  isCurrent?: boolean
  /** Its checksums are being verified. */
  isVerifying?: boolean
  /** Its newest version. An image may also have later writes. */
  version?: PlaceVersion
  /** The time of its data, by the writer's clock. */
  takenAtMs?: number
  /** An upper bound of the period whose writes it lacks. Absent if unknown. */
  lossSeconds?: number
}

/** An image that has no version yet lacks the optional fields. See decision/lineage.ts. */
export interface PlaceVersion {
  epoch: number
  sequence: number
  /** Its unique ID. */
  name?: string
  parent?: string
  writer?: string
  lineage?: Record<string, number>
  /** The primary does not descend from it, and it is also kept as a diverged version. */
  isDiverged?: boolean
}

const nouns: Record<Place['kind'], string> = {
  folder: 'the folder',
  image: 'the image',
  mirror: 'the mirror',
  copy: 'the copy',
  orphan: 'the orphaned image',
  diverged: 'the diverged version',
  trash: 'the deleted folder',
  backup: 'the backup',
}

export const placeText = ({ kind, name, node }: Place): string =>
  [nouns[kind], name, node && `on ${node}`].filter(Boolean).join(' ')
