import { isInherited, type LocalVolume } from '../shared/volume.ts'
import { type BackupContext, timingOf } from './context.ts'
import { backupsPerNode, Turns } from './job/turns.ts'
import { agentOf } from './model/placement.ts'
import { currentSinceMs, needsBackup } from './model/schedule.ts'
import { isEdge, nodeFacts } from './node-facts.ts'
import type { LazyEngine } from './rounds.ts'

/** Only this node's replica is read at that interval: whether the edge node is back, or its site's hours have begun. */
const recheckMs = 60_000
/** Jobs on all edge nodes together. Further jobs wait. */
const [maxJobs, maxJobsOfNamespace] = [10, 8]

export const edgeVolumes = (context: BackupContext): LocalVolume[] =>
  context.volumes().filter(({ isExcluded, node }) => !isExcluded && isEdge(context, node))

/** The automatic backups and restores of edge nodes. Every full peer runs this round, and `agentOf` says which one acts. */
export class EdgeRound {
  /** By PV, the key of the edge node that was seen with the volume's folder. */
  readonly #holders = new Map<string, string>()
  readonly #busy = new Set<string>()
  readonly #turns = new Turns(maxJobs, maxJobsOfNamespace)
  readonly #nodeTurns = new Map<string, Turns>()

  constructor(
    private readonly context: BackupContext,
    private readonly engine: LazyEngine,
  ) {}

  run(): number | undefined {
    const { context } = this
    for (const name of this.#holders.keys())
      if (!context.volumes().some((volume) => volume.name === name)) this.#holders.delete(name)
    for (const volume of edgeVolumes(context))
      if (!this.#mayBeLost(volume)) this.engine.loaded?.restores.jobs.failures.delete(volume.name)
    if (this.#pending().length === 0) return undefined
    for (const [key, volumes] of Map.groupBy(this.#pending(), ({ node, namespace }) => `${node}/${namespace}`)) {
      if (!this.#busy.has(key)) void this.#workFor(key, volumes)
    }
    return recheckMs
  }

  /** The round does not wait for this, because one node's backup can take days. */
  async #workFor(key: string, volumes: LocalVolume[]): Promise<void> {
    const { node, namespace } = volumes[0]!
    const ofNode = this.#nodeTurns.getOrInsert(node, new Turns(backupsPerNode))
    this.#busy.add(key)
    try {
      for (const { name } of volumes)
        await ofNode.run(namespace, () => this.#turns.run(namespace, () => this.#work(name)))
    } catch (error) {
      this.context.log.info('volume backups were not checked; trying again', { node, error: (error as Error).message })
    } finally {
      this.#busy.delete(key)
    }
  }

  #pending(): LocalVolume[] {
    return edgeVolumes(this.context).filter((volume) => this.#mayBeLost(volume) || this.#isDue(volume))
  }

  #mayBeLost(volume: LocalVolume): boolean {
    const edge = this.context.nodes().find(({ name }) => name === volume.node)!
    return Boolean(volume.lastBackupMs) && isInherited(volume, edge) && this.#holders.get(volume.name) !== edge.key
  }

  #isDue(volume: LocalVolume): boolean {
    const { context } = this
    return Boolean(context.settings().enabled) && (needsBackup(volume, timingOf(context)) || this.#hasFailed(volume))
  }

  #hasFailed({ name }: LocalVolume): boolean {
    return this.engine.loaded?.backups.jobs.failures.has(name) ?? false
  }

  async #work(name: string): Promise<void> {
    const { nodeName, isInHours, signal, log } = this.context
    const nodes = await nodeFacts(this.context)
    const volume = this.#pending().find((other) => other.name === name)
    const edge = nodes.find((node) => node.name === volume?.node)
    if (!volume || !edge?.isReady || signal.aborted) return
    // A node that has warned of a failure also repeats the backup, so that its warning ends.
    if (agentOf(nodes, edge)?.name !== nodeName && !this.#hasFailed(volume)) return
    const { backups, restores, disks } = await this.engine.open()
    const { claim, node } = volume
    if (this.#mayBeLost(volume)) {
      if (restores.jobs.untilRetryMs(name) > 0 || backups.jobs.untilRetryMs(name) > 0) return
      const hasFolder = await disks
        .of(node)
        .has(volume)
        .catch(({ message }: Error) => void backups.jobs.note(name, [{ claim, problem: message }]))
      if (hasFolder === undefined) return
      const outcomes = hasFolder ? [] : await restores.inPlace(volume, { node, signal, isAutomatic: true })
      const error = restores.jobs.note(name, outcomes)
      if (error) return log.warn('a lost volume was not restored; trying again', { claim, error })
      this.#holders.set(name, edge.key)
    }
    if (this.#isDue(volume) && isInHours(edge.site) && backups.jobs.untilRetryMs(name) === 0)
      await backups.backUp(volume, currentSinceMs(volume, timingOf(this.context)))
  }
}
