import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { writeAtomically } from '../../../../mesh/file/atomic-file.ts'
import { csiRecordsFile } from '../driver/driver-options.ts'

/** Everything needed to unmount a volume after its pod and all other objects are deleted. */
export interface MountRecord {
  uid: string
  /** See VolumeSpec. */
  name: string
  driver: string
  volumeHandle: string
  /** The Node lists it in `volumesInUse`. */
  isAttachable: boolean
  /** Each path is set before the driver is called, and cleared once nothing can be mounted there. */
  stagingPath?: string
  targetPath?: string
  /** Setup has completed once, so a mount at the target path is ready for use. */
  isReady?: boolean
}

/**
 * The `uid` of a record whose pod is gone while its volume is still staged. These records are stored next to the pods
 * directory.
 */
export const noPodUid = '..'

/** Records of the calls made to CSI drivers, stored in one file in each pod's directory. */
export class MountRecords {
  readonly #directory: string
  readonly #all = new Set<MountRecord>()
  #saved: Promise<unknown> = Promise.resolve()

  /** @param directory contains one directory per pod UID */
  constructor(directory: string, unreadable: (file: string) => void) {
    this.#directory = directory
    for (const uid of [noPodUid, ...readdirSync(directory)]) {
      const file = join(directory, uid, csiRecordsFile)
      if (!existsSync(file)) continue
      try {
        for (const record of JSON.parse(readFileSync(file, 'utf8')) as MountRecord[]) this.#all.add(record)
      } catch {
        unreadable(file)
      }
    }
  }

  all(): MountRecord[] {
    return [...this.#all]
  }

  of(uid: string): MountRecord[] {
    return this.all().filter((record) => record.uid === uid)
  }

  /** Resolves once the record is on disk. Does not write an unchanged record. */
  async set(record: MountRecord, change: Partial<MountRecord> = {}): Promise<void> {
    if (this.#all.has(record) && Bun.deepEquals(record, { ...record, ...change })) return
    await this.#save(record, { ...record, ...change })
  }

  remove(record: MountRecord): Promise<void> {
    return this.#save(record, undefined)
  }

  /** Memory is updated after the disk, so that a failed write is retried. */
  #save(record: MountRecord, next: MountRecord | undefined): Promise<void> {
    const file = join(this.#directory, record.uid, csiRecordsFile)
    const save = async () => {
      const others = this.of(record.uid).filter((other) => other !== record)
      await mkdir(dirname(file), { recursive: true, mode: 0o750 })
      await writeAtomically(file, JSON.stringify(next ? [...others, next] : others))
      if (next) this.#all.add(Object.assign(record, next))
      else this.#all.delete(record)
    }
    const saved = this.#saved.then(save, save)
    this.#saved = saved
    return saved
  }
}
