import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { mkdir, open, rename, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { csiRecordsFile } from '../driver/driver-options.ts'

/** All that it takes to give a volume back when its pod and every other object are gone. */
export interface MountRecord {
  uid: string
  /** See Use. */
  name: string
  driver: string
  volumeHandle: string
  /** The Node lists it in `volumesInUse`. */
  isAttachable: boolean
  /** Each is set before the driver is asked, and taken away when it is sure that nothing is there. */
  stagingPath?: string
  targetPath?: string
  /** Everything was done once, so what is mounted at the target is ready. */
  isReady?: boolean
}

/** For `uid`: the pod has gone, and its volume is still staged. Their file lies beside the folder of all pods. */
export const noPodUid = '..'

/** What drivers were asked for, in a file in the folder of each pod. */
export class MountRecords {
  readonly #directory: string
  readonly #all = new Set<MountRecord>()
  #saved: Promise<unknown> = Promise.resolve()

  /** @param directory holds one folder a pod uid */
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

  /** Resolves once it is on the disk. Writes nothing that is there already. */
  async set(record: MountRecord, change: Partial<MountRecord> = {}): Promise<void> {
    if (this.#all.has(record) && Bun.deepEquals(record, { ...record, ...change })) return
    await this.#save(record, { ...record, ...change })
  }

  remove(record: MountRecord): Promise<void> {
    return this.#save(record, undefined)
  }

  /** Memory follows the disk, so that a write which failed is made again. */
  #save(record: MountRecord, next: MountRecord | undefined): Promise<void> {
    const file = join(this.#directory, record.uid, csiRecordsFile)
    const save = async () => {
      const others = this.of(record.uid).filter((other) => other !== record)
      await mkdir(dirname(file), { recursive: true, mode: 0o750 })
      await writeFile(`${file}.new`, JSON.stringify(next ? [...others, next] : others), { mode: 0o600, flush: true })
      await rename(`${file}.new`, file)
      await using folder = await open(dirname(file))
      await folder.sync()
      if (next) this.#all.add(Object.assign(record, next))
      else this.#all.delete(record)
    }
    const saved = this.#saved.then(save, save)
    this.#saved = saved
    return saved
  }
}
