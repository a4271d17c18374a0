import { mkdirSync } from 'node:fs'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { version } from '../../../../../package.json'
import type { DataDirectory } from '../../../../framework/data-directory.ts'
import { type NodeStatus, serveStatus } from '../../../../framework/status.ts'
import { unlockerText } from '../shared/summary.ts'
import type { Header, Slot } from '../state/header.ts'
import type { LockStatus } from '../state/rpc.ts'

/** Serves `skein status` while the node is locked or converts its data. */
export class BootStatus implements AsyncDisposable {
  readonly #startedAt = new Date().toISOString()
  readonly #problems = new Map<Slot, string>()
  #server: { stop(): Promise<void> } | undefined
  #step: string | undefined

  constructor(
    private readonly directory: DataDirectory,
    private readonly header: Header,
    private readonly log: Logger,
  ) {}

  listen(): void {
    try {
      mkdirSync(this.directory.run, { recursive: true, mode: 0o700 })
      this.#server = serveStatus(this.directory.statusSocket, async () => this.#status())
    } catch (error) {
      this.log.warn('skein status is unavailable until the node is unlocked', { error: (error as Error).message })
    }
  }

  step(text: string): void {
    if (text !== this.#step) this.log.info('encrypting', { step: text })
    this.#step = text
  }

  failed(slot: Slot, reason: string): void {
    if (this.#problems.get(slot) !== reason) this.log.warn('still locked', { method: unlockerText(slot), reason })
    this.#problems.set(slot, reason)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#server?.stop()
    this.#server = undefined
  }

  #status(): NodeStatus {
    const { node, cluster, slots } = this.header
    const lock: LockStatus = {
      state: this.#step === undefined ? 'locked' : 'encrypting',
      step: this.#step,
      unlockers: slots.map((slot) => ({ method: slot.method, source: slot.source, problem: this.#problems.get(slot) })),
    }
    const parts: NodeStatus['parts'] = [{ name: 'store', state: 'starting', message: 'waiting for the data directory' }]
    return { node, cluster, pid: process.pid, version, startedAt: this.#startedAt, ready: false, parts, lock }
  }
}
