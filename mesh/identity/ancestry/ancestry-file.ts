import { randomBytes } from 'node:crypto'
import type { PeerKey } from '../../link/links.ts'
import type { Logger } from '../../logger/logger.ts'
import { readPrivateFile, writePrivateFile } from '../private-file.ts'
import { type Ancestry, isMark, type Memory, withNewRun, withNextStep } from './ancestry.ts'

interface Content {
  format: 1
  own: Ancestry
  others: Record<PeerKey, Memory>
  /** Why this node must not start. */
  fence?: string
}

/** The nodes that were heard of least recently are forgotten beyond this. */
const maxOthers = 512

/** A node's own ancestry, and what it remembers of the others. */
export class AncestryFile {
  readonly others: Map<PeerKey, Memory>
  fence: string | undefined
  /** Only what is on disk: after a power cut, a peer must not know more than this node. */
  own: Ancestry
  /** False until this run is on disk, for example while the disk is full. */
  hasRun = false
  readonly #path: string
  readonly #log: Logger
  #writing: Promise<unknown> = Promise.resolve()

  private constructor(path: string, log: Logger, content: Partial<Content>) {
    this.#path = path
    this.#log = log
    this.own = content.own ?? []
    this.others = new Map(Object.entries(content.others ?? {}))
    this.fence = content.fence
  }

  /** A missing or damaged file begins a new history, which peers accept. */
  static async read(path: string, log: Logger): Promise<AncestryFile> {
    try {
      const content = JSON.parse((await readPrivateFile(path)) ?? '{}') as Content
      const marks = [...(content.own ?? []), ...Object.values(content.others ?? {}).map(({ mark }) => mark)]
      if (marks.every(isMark)) return new AncestryFile(path, log, content)
    } catch (error) {
      log.warn("the record of this node's starts cannot be read, and is begun again", {
        error: (error as Error).message,
      })
    }
    return new AncestryFile(path, log, {})
  }

  /** Stores a new mark: this run's first, or its next step. Resolves to false if the disk failed. */
  async advance(): Promise<boolean> {
    const randomId = () => randomBytes(9).toString('base64url')
    const isWritten = await this.#write((own) => (this.hasRun ? withNextStep(own) : withNewRun(own, randomId)))
    this.hasRun ||= isWritten
    return isWritten
  }

  save(): Promise<boolean> {
    return this.#write((own) => own)
  }

  /** Makes the next start begin a new history. */
  forgetOwn(): Promise<boolean> {
    this.hasRun = false
    return this.#write(() => [])
  }

  #write(change: (own: Ancestry) => Ancestry): Promise<boolean> {
    const written = this.#writing.then(async () => {
      const own = change(this.own)
      const others = Object.fromEntries([...this.others].slice(-maxOthers))
      const content: Content = { format: 1, own, others, fence: this.fence }
      try {
        await writePrivateFile(this.#path, `${JSON.stringify(content)}\n`)
      } catch (error) {
        // The node must run on a full disk, and its store reports a failing one.
        this.#log.debug("the record of this node's starts was not written", { error: (error as Error).message })
        return false
      }
      this.own = own
      return true
    })
    this.#writing = written
    return written
  }
}
