import { within } from '../../../../../mesh/clock/deadline.ts'
import { unstoredLossOf } from './decisions.ts'
import type { HeldState } from './held-state.ts'
import type { HolderReport } from './report.ts'

const maxAgeMs = 5000
const patienceMs = 1000

/** Builds a volume's report on demand. It answers in time even while the filesystem is frozen. */
export class ReportCache {
  #ofPlugins: Partial<HolderReport> = {}
  #usage: Pick<HolderReport, 'usedBytes' | 'usableBytes' | 'snapshotBytes'> = {}
  #fault: string | undefined
  #measuring: Promise<void> | undefined
  #expiresMs = 0

  constructor(
    private readonly held: HeldState,
    private readonly error: () => string | undefined,
  ) {}

  expire(): void {
    this.#expiresMs = 0
  }

  /** Refreshes an old report in the background. */
  cached(): HolderReport[] {
    if (performance.now() > this.#expiresMs) void this.fresh()
    return this.#build()
  }

  /** Empty if this node neither has an image nor has failed to get one. */
  async fresh(): Promise<HolderReport[]> {
    this.#expiresMs = performance.now() + maxAgeMs
    this.#fault = this.held.record && this.held.image.fault()
    const inTime = <T>(work: Promise<T>) => within(patienceMs, work, () => new Error('the volume does not respond'))
    // One at a time, because each blocked call occupies a thread. After a failure the last value stays.
    this.#measuring ??= this.#measure().finally(() => {
      this.#measuring = undefined
    })
    const measured = inTime(this.#measuring).catch(() => {})
    const parts = (this.held.hooks ?? []).map((hooks) =>
      inTime((async () => hooks.report?.())()).catch(({ message }: Error) => ({ error: message })),
    )
    this.#ofPlugins = Object.assign({}, ...(await Promise.all(parts)))
    await measured
    return this.#build()
  }

  async #measure(): Promise<void> {
    const { held } = this
    const usage = held.record && held.image.isMounted ? await held.image.usage() : undefined
    this.#usage = { usedBytes: usage?.usedBytes, usableBytes: usage?.usableBytes, snapshotBytes: usage?.snapshotBytes }
  }

  #build(): HolderReport[] {
    const { name, parts, record, role, isMissing, isWaiting } = this.held
    const error = (record && this.#fault) ?? this.error()
    if (!record && !error) return []
    const { claim } = this.held.volume.spec
    const unstoredLoss = unstoredLossOf(this.held.stored.status, record)
    return [
      {
        volume: name,
        node: parts.nodeName,
        role: role === 'retiring' ? 'copy' : role,
        ...(role === 'orphan' && { pvc: `${claim.namespace}/${claim.name}` }),
        epoch: record?.epoch ?? 0,
        primaryEpoch: record?.primaryEpoch,
        capacityBytes: record?.sizeBytes ?? 0,
        ...(record && { ...this.#usage, ...this.#ofPlugins }),
        ...(isMissing && role === 'primary' && { missing: true }),
        ...(isWaiting && role === 'primary' && { isWaiting }),
        ...(record?.uncheckedEpoch !== undefined && { isUnchecked: true }),
        ...(unstoredLoss && { unstoredLoss }),
        ...(error && { error }),
      },
    ]
  }
}
