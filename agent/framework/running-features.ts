import type { MetricSample } from '../../api/server/metrics.ts'
import { AdminRegistry } from './admin-rpc.ts'
import type { Feature, FeatureList, FeatureModule, RunningNode, Started } from './feature.ts'
import { release } from './release.ts'
import { type LeadershipSource, startRunnables } from './runnable.ts'
import type { ComponentName, NodeStatus, StatusBoard } from './status.ts'
import { WarningCollector } from './warning-collector.ts'

type Running = Started & Pick<Feature, 'readiness'>

/**
 * How long `stop` waits for a feature that is starting. One that waits for peers ends when the earlier features stop.
 */
const startPatienceMs = 3000

/** Starts and stops a node's features, and combines their status, warnings, metrics and admin calls. */
export class RunningFeatures implements RunningNode {
  /** Each feature's handlers are added when it has started. */
  readonly admin = new AdminRegistry()
  readonly warnings = new WarningCollector(() => this.#board.parts)
  readonly #board: StatusBoard
  readonly #startedAt = new Date().toISOString()
  #running: Running[] = []
  #starting: Promise<unknown> = Promise.resolve()
  #isStopped = false

  /** @param signal aborted before `stop` is called. A start that rejects after that does not count as a failure. */
  constructor(board: StatusBoard, signal: AbortSignal) {
    this.#board = board
    signal.addEventListener('abort', () => {
      this.#isStopped = true
    })
  }

  /** Resolves to what all features provide once the last has started. Rejects when one cannot start. */
  async start<Initial extends object, Provided>(
    { features }: FeatureList<Initial, Provided>,
    initial: Initial,
  ): Promise<Provided> {
    // Every line is shown from the start, so that "ready" waits for the last one.
    for (const name of new Set(features.map(({ readiness }) => readiness))) {
      if (name !== undefined) this.#board.set(name, 'starting')
    }
    // Loading a module blocks the event loop, so it is done before Raft and the API depend on that loop.
    const modules = await Promise.all(features.map((feature) => feature.load()))
    const node = { ...initial }
    for (const [index, { readiness }] of features.entries()) {
      const starting = this.#start(modules[index] as FeatureModule<object, unknown>, readiness, node)
      this.#starting = starting
      Object.assign(node, await starting)
      if (readiness !== undefined && features[index + 1]?.readiness !== readiness) this.#board.set(readiness, 'ready')
    }
    return node as unknown as Provided
  }

  async #start(
    { start }: FeatureModule<object, unknown>,
    name: ComponentName | undefined,
    node: object,
  ): Promise<unknown> {
    let started: Started<unknown>
    try {
      started = await start(node)
      if (started.runnables) {
        const { mesh } = node as { mesh?: { leadership: LeadershipSource } }
        started = { ...started, stop: await startRunnables(started.runnables, mesh?.leadership, started.stop) }
      }
    } catch (error) {
      if (name !== undefined && !this.#isStopped) this.#board.set(name, 'failed', (error as Error).message)
      throw error
    }
    if (this.#isStopped) {
      await started.stop?.()
      throw new Error('the node is stopping')
    }
    this.#running.push({ readiness: name, ...started })
    this.admin.add(started.admin ?? [])
    this.warnings.add(name, started)
    return started.gives
  }

  /** The names of the components that are not ready yet. */
  get starting(): string[] {
    return this.#board.parts.filter(({ state }) => state === 'starting').map(({ name }) => name)
  }

  async status(): Promise<NodeStatus> {
    const own = {
      node: '',
      cluster: '',
      pid: process.pid,
      version: release.version,
      startedAt: this.#startedAt,
      ready: this.#board.ready,
      parts: this.#board.parts,
    }
    const told = await Promise.all(this.#running.map(async (part) => part.status?.()))
    return Object.assign(own, ...told, await this.warnings.status())
  }

  /** Shows in the status why a component is still starting. */
  explainWait(name: ComponentName, message: string): void {
    this.#board.set(name, 'starting', message)
  }

  /** Marks a component as failed after its start. The node is not ready from then on. */
  fail(name: ComponentName, message: string): void {
    this.#board.set(name, 'failed', message)
  }

  metrics(): readonly MetricSample[] {
    return [...this.#running.flatMap((part) => part.metrics?.() ?? []), ...this.warnings.metrics()]
  }

  /**
   * Stops the features in reverse order. First waits for one that is still starting, since it uses the earlier ones.
   */
  async stop(): Promise<void> {
    this.#isStopped = true
    // `start` reports the error of a failed start.
    await Promise.race([this.#starting.catch(() => {}), Bun.sleep(startPatienceMs)])
    for (const { readiness: name, stop } of this.#running.splice(0).reverse()) {
      if (stop === undefined) continue
      await stop()
      if (name !== undefined) this.#board.set(name, 'stopped')
    }
  }
}
