import { within } from '../../../../mesh/clock/deadline.ts'
import { readPrivateFile, writePrivateFile } from '../../../../mesh/identity/private-file.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { Ledger } from './model/ledger.ts'

/** This node's ledger and its file: `{"format":1,"lines":[...]}`. */
export class StoredLedger extends Ledger {
  /** Resolves when the writes that were requested so far have ended. */
  storing: Promise<void> = Promise.resolve()
  #storedDigest = ''

  constructor(
    private readonly file: string,
    private readonly log: Logger,
  ) {
    super()
  }

  async load(nowMs: number): Promise<void> {
    try {
      const { lines = [] } = JSON.parse((await readPrivateFile(this.file)) ?? '{}')
      this.merge(lines, nowMs)
    } catch (error) {
      this.log.warn('the alert ledger cannot be read, so open alerts may be sent again', { error: String(error) })
    }
    this.#storedDigest = this.digest
  }

  /** Never rejects, and does not wait long: a failing disk must not delay the alert about it. */
  store(): Promise<void> {
    const write = async () => {
      const { digest, entries: lines } = this
      if (digest === this.#storedDigest) return
      const writing = writePrivateFile(this.file, JSON.stringify({ format: 1, lines }))
      await within(10_000, writing, () => new Error('the disk is not responding'))
      this.#storedDigest = digest
    }
    this.storing = this.storing
      .then(write)
      .catch((error) => this.log.warn('the alert ledger cannot be written', { error: String(error) }))
    return this.storing
  }
}
