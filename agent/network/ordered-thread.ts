import type { Logger } from '../../mesh/logger/logger.ts'

/**
 * A thread that is told all that it shall do, whenever that changes, and reports how things stand. It answers 'stop' by
 * 'stopped'. It begins with the first order, and after a failure with the next.
 */
export class OrderedThread<Order, Report> {
  /** The newest. */
  report: Report | undefined
  readonly #start: () => Worker
  readonly #reported: () => void
  readonly #log: Logger
  #running: { worker: Worker; ended: Promise<void>; ordered?: Order } | undefined
  #stopping: Promise<unknown> | undefined

  constructor(start: () => Worker, reported: () => void, log: Logger) {
    this.#start = start
    this.#reported = reported
    this.#log = log
  }

  /** Undefined: there is nothing to do, and no thread. `again`: also when it is the same, so that what failed is tried once more. */
  order(order: Order | undefined, again = false): void {
    if (order === undefined) return void this.stop()
    this.#running ??= this.#begin()
    if (!again && Bun.deepEquals(order, this.#running.ordered)) return
    this.#running.ordered = order
    this.#running.worker.postMessage(order)
  }

  /** Resolves when the thread has answered 'stopped', or has failed. */
  get ended(): Promise<void> | undefined {
    return this.#running?.ended
  }

  async stop(): Promise<void> {
    if (this.#running !== undefined) {
      this.#running.worker.postMessage('stop')
      this.#stopping = this.#running.ended
      this.#forget()
    }
    await this.#stopping
  }

  #forget(): void {
    this.#running = undefined
    this.report = undefined
  }

  #begin() {
    const worker = this.#start()
    const { promise: ended, resolve } = Promise.withResolvers<void>()
    const end = () => {
      if (this.#running?.worker === worker) this.#forget()
      worker.terminate()
      resolve()
    }
    worker.onerror = ({ message }) => {
      this.#log.error('a thread failed; restarting it', { error: message })
      end()
    }
    worker.onmessage = ({ data }: MessageEvent<Report | 'stopped'>) => {
      if (data === 'stopped') return end()
      if (this.#running?.worker !== worker) return
      this.report = data
      this.#reported()
    }
    return { worker, ended }
  }
}
