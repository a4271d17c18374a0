import type { MetricSample } from '../../../api/server/metrics.ts'
import { within } from '../../../mesh/clock/deadline.ts'
import type { Role } from '../../../mesh/link/links.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { AdminRegistry } from '../admin-rpc.ts'
import { outsideCommand } from '../author/command-author.ts'
import type { Feature, FeatureModule, RunningNode, Started } from '../feature.ts'
import { release } from '../release.ts'
import { type LeadershipSource, startRunnables } from '../runnable.ts'
import { type ComponentName, type InactiveFeature, type NodeStatus, StatusBoard } from '../status.ts'
import type { RiskFindings } from '../warning.ts'
import { WarningCollector } from '../warning-collector.ts'
import { type FeatureList, type ListEntry, loaderOf, useOf } from './feature-list.ts'
import { awaitFirstUse, type UseSources } from './first-use.ts'
import { IsolatedReports } from './isolated-reports.ts'
import { inactivityWarnings, type OptionalFeature, OptionalFeatures } from './optional-features.ts'
import { RiskChecks } from './risk-checks.ts'

interface Context {
  role: Role
  /** Aborted before `stop` is called. A start that rejects after that does not count as a failure. */
  signal: AbortSignal
  log: Logger
}

/** How long `stop` waits for a feature that is starting. One that waits for peers ends when the earlier features stop. */
const startPatienceMs = 3000
/** How long it waits for an optional feature to stop. systemd kills the agent after 30 s. */
const stopPatienceMs = 20_000

/** Starts and stops a node's features, and combines their status, warnings, metrics and admin calls. */
export class RunningFeatures implements RunningNode {
  /** Each feature's handlers are added when it has started. */
  readonly admin = new AdminRegistry()
  /** The failure of an optional feature has a warning of its own. */
  readonly warnings = new WarningCollector(() => [
    ...this.inactive.filter(({ state }) => state === 'starting'),
    ...this.#board.parts.filter(({ name }) => !this.#inactivePart(name)),
  ])
  readonly #context: Context
  readonly #board: StatusBoard
  readonly #optional: OptionalFeatures
  readonly #reports = new IsolatedReports()
  readonly #risks = new RiskChecks()
  readonly #startedAt = new Date().toISOString()
  readonly #running = new Map<ListEntry, Started>()
  readonly #listeners = new Set<() => void>()
  /** By feature, for those that declare their use. */
  readonly #firstUses = new Map<Feature, PromiseWithResolvers<void>>()
  /** The features that were unused when the node started. */
  readonly #deferred = new Set<string>()
  #entries: readonly ListEntry[] = []
  #starting: Promise<unknown> = Promise.resolve()
  #hasReachedEnd = false
  #isStopped = false

  constructor(context: Context) {
    this.#context = context
    this.#board = new StatusBoard(context.log)
    this.#optional = new OptionalFeatures(context.log, () => this.#changed())
    this.warnings.add(undefined, { warnings: () => inactivityWarnings(this.inactive), hasHealthChecks: true })
    // Asynchronous, so that it includes the sources that are asked after it.
    this.warnings.add(undefined, { warnings: () => Promise.resolve().then(() => this.#reports.warnings) })
    context.signal.addEventListener('abort', () => {
      this.#isStopped = true
      void this.#optional.stop()
    })
  }

  /**
   * Resolves to what the features provide, once each has started or failed. Rejects when an essential feature cannot start.
   * @param holdOf says which optional features must not start yet
   */
  async start<Peer, Edge>(
    { entries }: FeatureList<Peer, Edge>,
    initial: object,
    holdOf?: (feature: Feature) => OptionalFeature['hold'],
  ): Promise<Partial<Peer>> {
    const { role, signal } = this.#context
    this.#entries = entries.filter(({ feature }) => loaderOf(feature, role))
    for (const { feature } of this.#entries)
      if (useOf(feature, role)) this.#firstUses.set(feature, Promise.withResolvers())
    // Every line is shown from the start.
    for (const { feature } of this.#entries) if (feature.readiness) this.#board.set(feature.readiness, 'starting')
    // Loading a module blocks the event loop, so it is done before Raft and the API depend on that loop. `#start` reports errors.
    await Promise.allSettled(
      this.#entries.map(async ({ feature }) => (useOf(feature, role) ?? loaderOf(feature, role)!)()),
    )
    const node = { ...initial }
    for (const entry of this.#entries) {
      const { name, readiness } = entry.feature
      const start = (cancelled: AbortSignal) => this.#start(entry, node, AbortSignal.any([signal, cancelled]))
      signal.throwIfAborted()
      const add = (): Promise<void> => {
        this.#firstUses.get(entry.feature)?.resolve()
        const needs = entry.needs.map(({ name }) => name)
        return this.#optional.add({ name, needs, start, hold: holdOf?.(entry.feature) })
      }
      if (this.#firstUses.has(entry.feature) && (await this.#defer(entry.feature, node, add))) continue
      this.#starting = entry.isOptional ? add() : this.#start(entry, node, signal)
      await this.#starting.catch((error: Error) => {
        if (readiness && !this.#isStopped) this.fail(readiness, error.message)
        throw error
      })
    }
    this.#hasReachedEnd = true
    await new Promise<void>((resolve) => {
      this.onChange(() => this.#isSettled && resolve())
      this.#changed()
    })
    return node
  }

  risks(): Promise<Required<RiskFindings>> {
    return this.#risks.run(this.inactive)
  }

  /** Returns false if the feature must start now. Otherwise `add` is called at its first use. */
  async #defer(feature: Feature, node: object, add: () => Promise<void>): Promise<boolean> {
    const { name } = feature
    let added: Promise<void> | undefined
    const start = async (): Promise<string | undefined> => {
      // The feature's later writes are not those of the command that happened to start it.
      added ??= outsideCommand(add).then(() => this.#changed())
      await added
      const inactive = this.#optional.inactive.find((one) => one.name === name)
      return inactive && `the feature ${name} is not running: ${inactive.message || 'it is still starting'}`
    }
    try {
      const { use } = await useOf(feature, this.#context.role)!()
      if (awaitFirstUse(use(node as never), node as UseSources, this.admin, start)) this.#deferred.add(name)
    } catch (error) {
      this.#context.log.warn('cannot tell whether a feature is in use; starting it', {
        feature: name,
        error: String(error),
      })
    }
    return this.#deferred.has(name)
  }

  /** By the name of each feature that declares its use: resolves when it is in use. */
  get firstUses(): Map<string, Promise<void>> {
    return new Map([...this.#firstUses].map(([{ name }, { promise }]) => [name, promise]))
  }

  async #start(
    entry: ListEntry,
    node: { mesh?: { leadership: LeadershipSource } },
    signal: AbortSignal,
  ): Promise<void> {
    const { name, readiness } = entry.feature
    const { start } = (await loaderOf(entry.feature, this.#context.role)!()) as FeatureModule<object, unknown>
    let started = await start({ ...node, signal })
    if (started.runnables)
      started = { ...started, stop: await startRunnables(started.runnables, node.mesh?.leadership, started.stop) }
    if (this.#isStopped || signal.aborted) {
      await started.stop?.()
      throw signal.reason ?? new Error('the node is stopping')
    }
    started = this.#reports.isolate(name, started)
    this.#running.set(entry, started)
    this.admin.add(started.admin ?? [])
    this.warnings.add(readiness, started)
    this.#risks.add(name, started.risks)
    Object.assign(node, started.gives)
    const isLast = this.#entries.every((other) => other.feature.readiness !== readiness || this.#running.has(other))
    if (readiness && isLast) this.#board.set(readiness, 'ready')
  }

  get inactive(): InactiveFeature[] {
    // A first use must not make a running node unready for a moment.
    return this.#optional.inactive.filter(({ name, state }) => state !== 'starting' || !this.#deferred.has(name))
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  #changed(): void {
    for (const { name } of this.#board.parts) {
      const part = this.#inactivePart(name)
      if (part) this.#board.set(name, part.state === 'starting' ? 'starting' : 'failed', part.message)
    }
    for (const listener of this.#listeners) listener()
  }

  #inactivePart(part: ComponentName): InactiveFeature | undefined {
    return this.inactive.find(({ name }) => name === part)
  }

  get #isSettled(): boolean {
    return this.#hasReachedEnd && this.inactive.every(({ state }) => state !== 'starting')
  }

  /** The names of the components that are not ready yet, or else of the features that are starting. */
  get starting(): string[] {
    const lists = [this.#board.parts, this.inactive].map((list) => list.filter(({ state }) => state === 'starting'))
    return (lists.find(({ length }) => length > 0) ?? []).map(({ name }) => name)
  }

  async status(): Promise<NodeStatus> {
    const own = {
      node: '',
      cluster: '',
      pid: process.pid,
      version: release.version,
      startedAt: this.#startedAt,
      ready: this.#board.ready && this.#isSettled,
      parts: this.#board.parts,
      inactiveFeatures: this.inactive,
    }
    const fields = await Promise.all([...this.#running.values()].map(async (started) => started.status?.()))
    return Object.assign(own, ...fields, await this.warnings.status())
  }

  /** Shows in the status why a component is still starting. */
  explainWait(name: ComponentName, message: string): void {
    this.#board.set(name, 'starting', message)
  }

  /** Marks a component as failed after its start. The node is not ready from then on. */
  fail(name: ComponentName, message: string): void {
    this.#board.set(name, 'failed', message)
  }

  async refreshMetrics(): Promise<void> {
    await Promise.allSettled([...this.#running.values()].map((started) => started.refreshMetrics?.()))
  }

  metrics(): readonly MetricSample[] {
    return [...[...this.#running.values()].flatMap((started) => started.metrics?.() ?? []), ...this.warnings.metrics()]
  }

  /** Stops the features in reverse order. First waits for those that are still starting, since they use the earlier ones. */
  async stop(): Promise<void> {
    this.#isStopped = true
    // `start` reports the error of a failed start.
    await Promise.race([Promise.allSettled([this.#starting, this.#optional.stop()]), Bun.sleep(startPatienceMs)])
    const running = new Map(this.#running)
    this.#running.clear()
    for (const entry of this.#entries.toReversed()) {
      const { name, readiness } = entry.feature
      const stop = running.get(entry)?.stop
      if (stop === undefined) continue
      if (entry.isOptional) {
        await within(stopPatienceMs, Promise.try(stop), () => new Error('it takes too long')).catch((error) =>
          this.#context.log.error('a feature did not stop', { feature: name, error: String(error) }),
        )
      } else await stop()
      if (readiness) this.#board.set(readiness, 'stopped')
    }
  }
}
