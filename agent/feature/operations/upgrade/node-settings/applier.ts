/** One node's part: it reports on the settings that the cluster asks for, and restarts into a trial when it has the turn. */

import { siteOf } from '../../../../../api/object/site.ts'
import { nodes } from '../../../../../api/schema/generated/resources.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import { removeDurably } from '../../../../../mesh/identity/private-file.ts'
import type { Requeue } from '../../../../framework/reconciler.ts'
import { release } from '../../../../framework/release.ts'
import { gapMs, mayRestart } from '../plan/order.ts'
import { type Context, nodeFacts, openSites } from '../rollout/context.ts'
import { StandbyWait } from '../rollout/standby-wait.ts'
import { failingChecks, healthProblem, healthWatch, linkedNodes } from '../switch/health.ts'
import { type StartSettings, type Values, withoutKeys } from './combine.ts'
import {
  type ClusterSettings,
  desiredFor,
  idOf,
  isEmpty,
  type Report,
  settingsIn,
  type Turn,
  turnIn,
} from './desired.ts'
import { reportAnnotation } from './settings.ts'
import { changeStored, type FailedTrial, readStored } from './stored.ts'

export interface ApplierOptions extends Omit<Context, 'logGeneration'> {
  file: string
  started: StartSettings
  /** Throws if the node might not start again with its previous settings. */
  assertRestartable(): void
  /** Checks that no other node restarts, and that no failure has stopped the rollout since the turn was taken. */
  confirmTurn(turn: Turn): Promise<boolean>
  restart(): void
}

/** A trial is repeated if it was interrupted, or if the node was no better with its previous settings. */
const maxTrials = 3
/** A node begins its trial within this time after it got the turn, or not at all. */
export const turnStartMs = 2 * 60_000
/** After a failed trial, the previous settings are judged in this period. Health checks need 20 s to confirm a failure. */
const judging = { fromMs: 30_000, untilMs: 60_000 }
const [busyMs, recheckMs] = [2000, 15_000]

type Progress = Pick<Report, 'phase' | 'message'>

export class Applier {
  readonly #options: ApplierOptions
  readonly #standby: StandbyWait
  readonly #startedMs: number
  #problemOf: ReturnType<typeof healthWatch> | undefined
  #isRestarting = false

  constructor(options: ApplierOptions) {
    this.#options = options
    this.#standby = new StandbyWait(options)
    this.#startedMs = options.nowMs()
  }

  get #uptimeMs(): number {
    return this.#options.nowMs() - this.#startedMs
  }

  async reconcile(): Promise<Requeue> {
    const { view, self, file, started, nowMs, confirmTurn } = this.#options
    const node = view.get(nodes, '', self)?.object as Node | undefined
    if (node === undefined || this.#isRestarting) return
    const { trial, failure, turn: finishedTurn } = await readStored(file)
    if (trial) {
      const reason = 'its data directory could not be written'
      return changeStored(file, { trial: undefined, failure: { ...trial, reason, isConfirmed: true } }).then(() => 0)
    }
    if (failure && failure.isConfirmed === undefined) return this.#judge(failure)

    const settings = settingsIn(view)
    const { goal, values: desired } = desiredFor(settings, node)
    const values = withoutKeys(desired, started.own)
    const id = idOf(values, settings.attempt)
    const turn = [turnIn(view)].find((one) => one?.node === self)
    const mayBegin = turn !== undefined && turn.uid !== finishedTurn
    const progress = await this.#assess(node, settings, values, failure?.id === id ? failure : undefined, mayBegin)
    if (mayBegin) {
      const isUsable = progress.phase === 'Staged' && turn.goal === goal && (await confirmTurn(turn))
      if (isUsable && nowMs() - Date.parse(turn.since) < turnStartMs) {
        await this.#report(node, { goal, phase: 'Trial', message: '' })
        return this.#begin(turn, settings, { id, values, count: failure?.id === id ? failure.count + 1 : 1 })
      }
      await changeStored(file, { turn: turn.uid })
    }
    if (progress.phase === 'Done' && isEmpty(desired) && !turn) {
      if (await Bun.file(file).exists()) await removeDurably(file)
      return this.#report(node, undefined)
    }
    if (progress.phase === 'Done') await changeStored(file, { applied: values, failure: undefined })
    const keepsTurn = turn !== undefined && (await this.#isRecovering(settings))
    await this.#report(node, { goal, ...progress, turn: keepsTurn ? undefined : turn?.uid })
    if (keepsTurn) return busyMs
    return progress.phase === 'Done' || progress.phase === 'Failed' ? undefined : recheckMs
  }

  /** A line that was down anyway must not count against the settings. */
  async #judge(failure: FailedTrial): Promise<Requeue> {
    this.#problemOf ??= healthWatch(failure)
    const isConfirmed = this.#problemOf(await this.#options.health()) === undefined
    if (this.#uptimeMs < (isConfirmed ? judging.fromMs : judging.untilMs)) return busyMs
    await changeStored(this.#options.file, { failure: { ...failure, isConfirmed } })
    return 0
  }

  async #assess(
    node: Node,
    { problem, lines }: ClusterSettings,
    values: Values,
    failure: FailedTrial | undefined,
    hasTurn: boolean,
  ): Promise<Progress> {
    const { started, assertRestartable } = this.#options
    if (problem) return { phase: 'Blocked', message: problem }
    if (lines.sites?.length && !siteOf(node)) return { phase: 'Pending', message: 'it is in no site yet' }
    if (Bun.deepEquals(values, started.inForce)) return { phase: 'Done', message: '' }
    if (failure && (failure.isConfirmed || failure.count >= maxTrials))
      return { phase: 'Failed', message: failure.reason }
    const misfit = started.problemWith(values)
    if (misfit) return { phase: 'Blocked', message: misfit }
    try {
      assertRestartable()
    } catch (error) {
      return { phase: 'Blocked', message: (error as Error).message }
    }
    const delay = (await this.#delay()) ?? (await this.#standby.reason(idOf(values, 0), hasTurn))
    return { phase: delay ? 'Pending' : 'Staged', message: delay ?? '' }
  }

  async #delay(): Promise<string | undefined> {
    const all = nodeFacts(this.#options)
    const own = all.find(({ name }) => name === this.#options.self)
    if (own === undefined) return 'it is not a member'
    if (!openSites(this.#options)(own.site)) return `waiting for the maintenance window of ${own.site}`
    if (!mayRestart(own, all)) return 'its restart would lose quorum, because a voter is offline'
    return healthProblem(await this.#options.health(), ['*'])
  }

  /** The agent restarts once more after its trial. The next node waits until that is over. */
  async #isRecovering({ timeoutMs }: ClusterSettings): Promise<boolean> {
    if (this.#uptimeMs < gapMs) return true
    return this.#uptimeMs < timeoutMs && healthProblem(await this.#options.health(), ['*']) !== undefined
  }

  async #begin(
    { uid }: Turn,
    { timeoutMs, settleMs }: ClusterSettings,
    attempt: { id: string; values: Values; count: number },
  ): Promise<Requeue> {
    const { file, health, members, log, restart } = this.#options
    const status = await health()
    const linked = status.edge ? [] : linkedNodes(status)
    // An edge node may choose another uplink, so edge nodes count only for a full peer that has nobody else.
    const peers = linked.filter((name) => members().some((one) => one.name === name && !one.isEdge))
    const rules = { timeoutMs, settleMs, tolerated: failingChecks(status), contacts: peers.length > 0 ? peers : linked }
    await changeStored(file, { trial: { ...attempt, ...rules }, turn: uid })
    log.info('restarting to try new settings; pods keep running')
    this.#isRestarting = true
    restart()
  }

  async #report(node: Node, report: Omit<Report, 'version'> | undefined): Promise<void> {
    const { client, self } = this.#options
    const text =
      report && JSON.stringify({ ...report, message: report.message.slice(0, 300), version: release.version })
    if (node.metadata?.annotations?.[reportAnnotation] === text) return
    const patch = { metadata: { annotations: { [reportAnnotation]: text ?? null } } }
    await client.resource(nodes).patch(self, patch, { type: 'merge' })
  }
}
