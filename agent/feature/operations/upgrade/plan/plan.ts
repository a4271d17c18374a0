/** The leader's decisions in a rollout. Pure. */

import type { Progress, Upgrade, UpgradePhase } from '../shared/kind.ts'
import { durationOf, goalOf, isMoving, isRollback, releaseIdOf } from './goal.ts'
import { mayRestart, type NodeFacts, rolloutOrder } from './order.ts'

export interface PlanInput {
  upgrade: Upgrade
  nodes: readonly NodeFacts[]
  nowMs: number
  isOpen(site: string): boolean
  /** The node whose host is being rebooted. */
  rebooting?: string
  /** That node only tries new settings. */
  isTryingSettings?: boolean
}

export interface Plan {
  progress: Progress
  needsSnapshot?: boolean
  /** When time alone may change the plan. */
  requeueMs?: number
}

/** Beyond the trial itself: for its restarts, or for a reboot after a power cut. */
const returnMs = 10 * 60_000
const recheckMs = 15_000

const listed = (nodes: readonly NodeFacts[]): string =>
  nodes
    .slice(0, 3)
    .map(({ name }) => name)
    .join(', ') + (nodes.length > 3 ? ` and ${nodes.length - 3} more` : '')

export function planRollout(input: PlanInput): Plan {
  const { upgrade, nodes, nowMs } = input
  const { spec, status = {} } = upgrade
  const goal = goalOf(upgrade)
  const { snapshot, confirmedAt, upgradedAt }: Partial<Progress> = status.release === releaseIdOf(spec) ? status : {}
  // After a rollback, the same release starts again with a new snapshot.
  const kept: Partial<Progress> = isRollback(upgrade) ? {} : { snapshot, confirmedAt, upgradedAt }
  const plan = (phase: UpgradePhase, message: string, more?: Partial<Progress>): Plan => ({
    progress: { ...kept, phase, message, ...more },
    requeueMs: phase === 'Progressing' ? recheckMs : undefined,
  })

  // A trial that has begun keeps the turn, even if the Upgrade has changed since.
  const { turn } = status
  if (turn && status.nodes?.[turn.node]?.phase === 'Trial' && nodes.some(({ name }) => name === turn.node)) {
    const limitMs = durationOf(spec, 'healthTimeout') + durationOf(spec, 'minHealthy') + returnMs
    if (nowMs - Date.parse(turn.since) < limitMs) return plan('Progressing', `${turn.node} is restarting`, { turn })
    if (turn.goal === goal && isMoving(upgrade))
      return plan('Failed', `${turn.node} has not returned from its restart`, { turn })
  }
  if (spec.state === 'Paused' || spec.state === 'Aborted') return plan(spec.state, 'no further node is restarted')
  if (!isMoving(upgrade)) return plan('Failed', 'a confirmed upgrade cannot be rolled back')
  const remaining = rolloutOrder(nodes, spec.canary).filter(({ phase }) => phase !== 'Done' && phase !== 'Manual')
  // An edge node is less trusted, and must not be able to keep a release from the full peers.
  const arePeersLeft = remaining.some(({ isOnline, isEdge }) => isOnline && !isEdge)
  const failed = nodes.find(({ phase, isEdge }) => phase === 'Failed' && !(isEdge && arePeersLeft))
  const outcome = isRollback(upgrade) ? 'was not rolled back' : 'keeps its previous executable'
  if (failed) return plan('Failed', `${failed.name} ${outcome}: ${failed.message}`)
  if (nodes.every(({ phase }) => phase === 'Manual')) return plan('Failed', summaryOf(nodes, remaining))

  if (remaining.some(({ isOnline }) => isOnline) || !nodes.some(({ phase }) => phase === 'Done')) {
    const next = chooseNext(remaining, input)
    if (typeof next === 'string') return plan('Progressing', next)
    if (!snapshot && !isRollback(upgrade)) return { ...plan('Progressing', 'taking a backup'), needsSnapshot: true }
    const since = turn?.node === next.name && turn.goal === goal ? turn.since : new Date(nowMs).toISOString()
    return plan('Progressing', `${next.name} is restarting`, { turn: { node: next.name, goal, since } })
  }

  const summary = summaryOf(nodes, remaining)
  if (isRollback(upgrade)) return plan('RolledBack', summary)
  const now = new Date(nowMs).toISOString()
  kept.upgradedAt ??= now
  const requeueMs = Date.parse(kept.upgradedAt) + durationOf(spec, 'confirmAfter') - nowMs
  if (!confirmedAt && requeueMs > 0) return { ...plan('Upgraded', summary), requeueMs }
  return plan('Confirmed', summary, { confirmedAt: confirmedAt ?? now })
}

function summaryOf(nodes: readonly NodeFacts[], offline: readonly NodeFacts[]): string {
  const exceptions = Object.entries({
    'offline nodes follow when they return': offline,
    'install the release by hand on': nodes.filter(({ phase }) => phase === 'Manual'),
    'a newer release stays on': nodes.filter(({ phase, message }) => phase === 'Done' && message),
  }).flatMap(([text, some]) => (some.length > 0 ? `${text}: ${listed(some)}` : []))
  return exceptions.join('; ') || 'all nodes are done'
}

/** The next node to restart, or why there is none. */
function chooseNext(remaining: NodeFacts[], input: PlanInput): NodeFacts | string {
  const { upgrade, nodes, isOpen, rebooting, isTryingSettings } = input
  if (rebooting) return `waiting for the ${isTryingSettings ? 'new settings' : 'reboot'} of ${rebooting}`
  const { canary, ignoreWindows } = upgrade.spec
  const isBack = isRollback(upgrade)
  const online = remaining.filter(({ isOnline }) => isOnline)
  // Such a node may still be in a trial for an Upgrade that was deleted and created again.
  const silent = online.find(({ name, isEdge }) => !isEdge && upgrade.status?.nodes?.[name] === undefined)
  if (silent) return `waiting for a report from ${silent.name}`
  const skipped = nodes.find(({ name, phase }) => name === canary && phase === 'Manual' && !isBack)
  if (skipped) return `install the release on the canary ${canary} by hand: ${skipped.message}`
  // Edge nodes are upgraded last. They are rolled back first, if they are ready for that.
  const edges = online.filter(({ isEdge, phase }) => isBack && isEdge && phase === 'Staged')
  const named = remaining.filter(({ name, isEdge }) => name === canary && !isEdge && !isBack)
  const peers = online.filter(({ isEdge }) => !isEdge)
  const isFirst = !isBack && !nodes.some(({ phase, isEdge }) => phase === 'Done' && !isEdge)
  // Like an offline node, a blocked node does not keep a release from the leader. But the leader is not the canary.
  const followers = peers.filter(({ role, phase }) => role !== 'leader' && (isFirst || isBack || phase !== 'Blocked'))
  const candidates = [named, edges, followers, peers, online].find((list) => list.length > 0) ?? []
  if (isFirst && canary && !nodes.some(({ name }) => name === canary))
    return `there is no node ${canary}: correct or remove spec.canary`
  let reason: string | undefined
  for (const node of candidates) {
    const { name, site, phase, message } = node
    if (!node.isOnline) reason ??= `waiting for the canary ${name}, which is offline`
    else if (phase === 'Blocked') reason ??= `${name} is blocked: ${message}`
    else if (!isBack && !ignoreWindows && !isOpen(site)) reason ??= `waiting for the maintenance window of ${site}`
    else if (phase !== 'Staged') {
      if (phase === 'Pending' && message) reason ??= `${name}: ${message}`
      reason ??= phase ? `waiting until ${name} has the executable` : `waiting for a report from ${name}`
      // A slow site does not hold up the others, but a voter must not become the canary by downloading faster.
      if (isFirst) break
    } else if (!mayRestart(node, nodes)) reason ??= `restarting ${name} would lose quorum, because a voter is offline`
    else return node
  }
  return reason ?? 'no node is online'
}
