import { statfs } from 'node:fs/promises'
import { imageBytesFor } from '../../../../../api/object/volume-kind.ts'
import { shortage } from '../../../../worker/disk-space/policy.ts'
import type { Image } from '../image/image.ts'
import { StreamError } from '../image/image-file.ts'
import { succeeds } from '../image/program.ts'
import { streamRefusal } from './decisions.ts'
import { duringTransfer } from './lag.ts'
import { type Ledger, writeLedger } from './ledger.ts'
import type { StreamHeader } from './peer-rpc.ts'
import { Spool } from './spool.ts'
import type { VolumeContext } from './volume-context.ts'

/** After this many streams in a row that the image could not apply, the copy asks for a full resend into a second image. */
const maxFailures = 3
/** How often a running transfer stores the copy's lag. */
const noteEveryMs = 10_000

export interface IncomingStream {
  from: string
  header: StreamHeader
  body: AsyncIterable<Uint8Array>
  /** Makes `body` throw. */
  close(): void
}

/** Stores streams, one at a time. Nothing that the copy has is touched before a stream is whole and on disk. */
export class Receiver {
  failures = 0
  readonly #context: VolumeContext
  #running: { abort(): void; ended: Promise<unknown> } | undefined
  #offeredAtMs = 0

  constructor(context: VolumeContext) {
    this.#context = context
  }

  get needsSecondImage(): boolean {
    return this.failures >= maxFailures || this.#context.store.cached.isDamaged === true
  }

  get spool(): Spool {
    return new Spool(this.#context.held.image.directory, (bytes) => this.#hostHasRoom(bytes))
  }

  assertAccepted(node: string, epoch: number): void {
    const { holder, held } = this.#context
    const { image, volume } = held
    if (!image.isOpen) throw new Error(`${holder.nodeName} has not yet mounted its image`)
    const view = {
      node: holder.nodeName,
      state: volume.status,
      diskEpoch: image.record.epoch,
      hasData: image.hasData(),
    }
    const refusal = streamRefusal(view, { node, epoch })
    if (refusal) throw new Error(refusal)
  }

  /** An offer means that the primary has given up any earlier stream. */
  async offered(): Promise<void> {
    this.#offeredAtMs = performance.now()
    await this.abort()
  }

  async abort(): Promise<void> {
    this.#running?.abort()
    await this.#running?.ended
  }

  async receive(stream: IncomingStream): Promise<void> {
    this.assertAccepted(stream.from, stream.header.epoch)
    if (this.#running) throw new Error('another stream of this volume is still being received')
    const [aborted, ended] = [new AbortController(), Promise.withResolvers<void>()]
    aborted.signal.addEventListener('abort', stream.close)
    this.#running = { abort: () => aborted.abort(), ended: ended.promise }
    try {
      await this.#store(stream, aborted.signal)
      this.failures = 0
      await this.spool.clear()
    } catch (error) {
      if (error instanceof StreamError && stream.header.version) this.failures++
      throw error
    } finally {
      this.#running = undefined
      ended.resolve()
    }
  }

  async #store({ from, header, body }: IncomingStream, signal: AbortSignal): Promise<void> {
    const { holder, held, store } = this.#context
    const { name, parent, version, spoolFrom, epoch } = header
    const { freshness, comparedEpoch } = store.cached
    if (!freshness || comparedEpoch !== epoch) throw new Error('a stream must follow an offer')
    const noteLag = (ledger: Ledger) => {
      ledger.freshness = duringTransfer(freshness, Math.round(performance.now() - this.#offeredAtMs))
    }
    const watched = withHeartbeat(body, () => store.edit(noteLag))
    const whole = spoolFrom === undefined ? watched : await this.spool.fill(header, spoolFrom, watched)
    const accept = async (ledger: Ledger, image: Image) => {
      signal.throwIfAborted()
      this.assertAccepted(from, epoch)
      await image.acceptIncoming(name)
      if (version) ledger.versions = [...ledger.versions.filter((other) => other.name !== name), version]
      noteLag(ledger)
    }
    const { image } = held
    if (version && !parent && !(await this.#fitsBeside(header))) {
      const neededBytes = image.record.filesystem ? header.usedBytes : imageBytesFor(image.record)
      if (!(await this.#hostHasRoom(neededBytes))) {
        throw new Error(
          `${holder.nodeName} needs ${Math.ceil(neededBytes / 2 ** 20)} MiB for a full copy beside the old one: free some disk space`,
        )
      }
      await holder.images.replace(held.name, async (second) => {
        const ledger: Ledger = { versions: [], comparedEpoch }
        await second.receive(header, whole, signal)
        await accept(ledger, second)
        await writeLedger(second, ledger)
        // They would make the first image an orphan, which is also what happens if it is too damaged to delete them.
        for (const name of header.userSnapshots ?? [])
          if (name.startsWith('user-')) await succeeds(image.deleteSnapshot(name))
      })
      return held.wake()
    }
    try {
      await image.receive(header, whole, signal)
      await store.edit(accept)
    } finally {
      await image.clearIncoming()
    }
  }

  /** A transfer must not get pods evicted or the trash emptied. */
  async #hostHasRoom(bytes: number): Promise<boolean> {
    const { held, holder } = this.#context
    const { bavail, blocks, bsize, files, ffree } = await statfs(held.image.directory)
    const afterwards = { bavail: bavail - bytes / bsize, blocks, bsize, files, ffree }
    return shortage(afterwards, holder.node.replicatedUsers.evictionThresholds).bytes === 0
  }

  /** A full stream shares no blocks with the old copy. */
  async #fitsBeside({ usedBytes }: StreamHeader): Promise<boolean> {
    const { held, store } = this.#context
    if (this.needsSecondImage) return false
    return store.cached.versions.length === 0 || (await held.image.usage()).spareBytes > usedBytes * 1.1 + 32 * 2 ** 20
  }
}

async function* withHeartbeat(
  chunks: AsyncIterable<Uint8Array>,
  beat: () => Promise<void>,
): AsyncGenerator<Uint8Array> {
  let lastMs = performance.now()
  for await (const chunk of chunks) {
    yield chunk
    if (performance.now() - lastMs < noteEveryMs) continue
    await beat()
    lastMs = performance.now()
  }
}
