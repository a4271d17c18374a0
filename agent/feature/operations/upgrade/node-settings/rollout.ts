/**
 * Passes the turn from node to node. The turn is the lock of the reboots, which upgrades respect too. A full peer takes it for itself,
 * and the leader takes it for edge nodes.
 */

import { ignoreNotFound } from '../../../../../api/object/api-error.ts'
import { configmaps, nodes } from '../../../../../api/schema/generated/resources.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Requeue } from '../../../../framework/reconciler.ts'
import { settingsNamespace } from '../../../../framework/settings.ts'
import type { Warning } from '../../../../framework/warning.ts'
import { reportOf } from '../../../../network/ownership/node-report.ts'
import { configMapIn, rebootLockName } from '../model/settings.ts'
import type { SettingsLock } from '../reboot/lock.ts'
import { type Context, nodeFacts, readUpgrade, upgradeIn } from '../rollout/context.ts'
import { turnStartMs } from './applier.ts'
import { desiredFor, isEmpty, reportOn, settingsIn, type Turn, turnIn } from './desired.ts'
import { hasFailed, type NodeState, nextNode, stopperOf } from './plan.ts'
import type { NodeProgress } from './rpc.ts'
import { targetsIn } from './settings.ts'
import { settingsFailed, settingsWaiting } from './warnings.ts'

const silenceMs = 30_000
/** Beyond the trial itself: for its restarts, or for a reboot after a power cut. */
const returnMs = 10 * 60_000
const silentText = 'it does not report on its settings: check it with skein status'

export class Rollout {
  /** When each node was first seen without a report on its goal. */
  #unreported = new Map<string, { goal: string; sinceMs: number }>()

  constructor(private readonly context: Pick<Context, 'self' | 'client' | 'view' | 'members' | 'nowMs'>) {}

  get #maps() {
    return this.context.client.resource(configmaps, settingsNamespace)
  }

  states(): NodeState[] {
    const { view, members, nowMs } = this.context
    const settings = settingsIn(view)
    const before = this.#unreported
    this.#unreported = new Map()
    // Links differ from node to node. Each node checks its own links before it reports `Staged`.
    const facts = nodeFacts({ view, members: () => members().map((member) => ({ ...member, isLinked: true })) })
    return facts.flatMap((fact): NodeState[] => {
      const node = view.get(nodes, '', fact.name)?.object as Node | undefined
      if (node === undefined) return []
      const { goal, values } = desiredFor(settings, node)
      const report = reportOn(node)
      const isOfThisRelease = report && (reportOf(node).version ?? report.version) === report.version
      if (report?.goal === goal && (isOfThisRelease || report.phase === 'Failed'))
        return [{ ...fact, goal, state: report.phase, message: report.message }]
      if (!isOfThisRelease && isEmpty(values)) return [{ ...fact, goal, state: 'Done' }]
      const sinceMs = before.get(fact.name)?.goal === goal ? before.get(fact.name)!.sinceMs : nowMs()
      if (fact.isOnline) this.#unreported.set(fact.name, { goal, sinceMs })
      const isSilent = fact.isOnline && nowMs() - sinceMs >= silenceMs
      return [
        isSilent ? { ...fact, goal, state: 'Silent', message: silentText } : { ...fact, goal, state: 'Unreported' },
      ]
    })
  }

  async reconcile(): Promise<Requeue> {
    const { view, self, nowMs } = this.context
    const states = this.states()
    const isLeader = states.some(({ name, role }) => name === self && role === 'leader')
    const turn = turnIn(view)
    if (turn) {
      const holder = view.get(nodes, '', turn.node)?.object as Node | undefined
      const isFinished = holder && reportOn(holder)?.turn === turn.uid
      const remainingMs = Date.parse(turn.until) - nowMs()
      if (remainingMs > 0 && !(isFinished && (isLeader || turn.node === self))) return remainingMs
      await this.#maps.delete(rebootLockName, { preconditions: { uid: turn.uid } }).catch(ignoreNotFound)
      return
    }
    const next = nextNode(states)
    if (next && (next.isEdge ? isLeader : next.name === self) && !this.#obstacle(next)) await this.#take(next)
    return states.some(({ state, isOnline }) => isOnline && (state === 'Unreported' || state === 'Staged'))
      ? 5000
      : undefined
  }

  /** The lock exists before the Upgrade is read, and a node with an upgrade's turn reads the lock. So at least one of them yields. */
  async confirmTurn({ uid, node }: Turn): Promise<boolean> {
    const lock = await this.#maps.get(rebootLockName).catch(ignoreNotFound)
    if (lock?.metadata?.uid !== uid || (await readUpgrade(this.context.client))?.status?.turn) return false
    return nextNode(this.states())?.name === node
  }

  #obstacle({ isEdge }: NodeState): string | undefined {
    const { view } = this.context
    const lock = configMapIn(view, rebootLockName)?.data
    const upgrade = upgradeIn(view)?.status
    if (lock && !turnIn(view)) return `waiting for the ${lock.failure ? 'failed ' : ''}reboot of ${lock.node}`
    // An edge node must not be able to delay a release by asking for turns.
    return upgrade?.turn || (isEdge && upgrade?.phase === 'Progressing') ? 'waiting for the upgrade' : undefined
  }

  async #take({ name, goal }: NodeState): Promise<void> {
    const { view, nowMs } = this.context
    const { timeoutMs, settleMs } = settingsIn(view)
    const timeAfter = (delayMs: number) => new Date(nowMs() + delayMs).toISOString()
    const [since, until] = [timeAfter(0), timeAfter(turnStartMs + timeoutMs + settleMs + returnMs)]
    const data: SettingsLock = { node: name, step: 'settings', goal, since, until }
    await this.#maps.create({ metadata: { name: rebootLockName, namespace: settingsNamespace }, data })
  }

  progress(): NodeProgress[] {
    const [states, trying] = [this.states(), turnIn(this.context.view)?.node]
    const describe = (node: NodeState): [state: string, message: string] => {
      const { state, isOnline, message = '' } = node
      if (hasFailed(node, trying))
        return ['Failed', state === 'Trial' ? 'it has not returned from its restart' : message]
      if (state === 'Done' || state === 'Trial') return [state, '']
      if (state === 'Blocked' || state === 'Silent') return ['Blocked', message]
      if (!isOnline) return ['Pending', 'it is offline, and follows when it returns']
      const stopper = stopperOf(node, states, trying)
      if (stopper) return ['Pending', `the rollout has stopped at ${stopper.name}`]
      return ['Pending', message || (this.#obstacle(node) ?? 'waiting for its turn')]
    }
    return states.map((node) => {
      const [state, message] = describe(node)
      return { node: node.name, site: node.site, state, message }
    })
  }

  warnings(): Warning[] {
    const members = new Set(this.context.members().map(({ name }) => name))
    const unknown = targetsIn(settingsIn(this.context.view).lines, 'nodes').filter((name) => !members.has(name))
    return [
      ...this.progress().flatMap(({ node, state, message }) =>
        state === 'Failed' ? settingsFailed(node, message) : state === 'Blocked' ? settingsWaiting(node, message) : [],
      ),
      ...unknown.map((name) => settingsWaiting(name, 'no node of this name has joined')),
    ]
  }
}
