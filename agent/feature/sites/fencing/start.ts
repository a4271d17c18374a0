import { isEdgeNode } from '../../../../api/object/edge-node.ts'
import { siteOf } from '../../../../api/object/site.ts'
import { nodes } from '../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { msUntilNextTick } from '../../../../mesh/clock/interval-boundary.ts'
import { routerArbiter } from '../../../../mesh/pair/arbiter.ts'
import { challengeEveryMs, confirmEveryMs, guardHangsAfterMs } from '../../../control/object/failover-timing.ts'
import { splitKey, uidOf } from '../../../control/object/meta.ts'
import type { Started } from '../../../framework/feature.ts'
import { gauge } from '../../../framework/metrics.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import { StoreError } from '../../../framework/state/site-logs.ts'
import { SiteStepFailure } from '../../../framework/state/site-step-failure.ts'
import type { NeighbourMonitor } from '../failover/index.ts'
import { type CleanerNeeds, createCleaner } from './cleaner.ts'
import { heldVolumeWarnings } from './external/held-volumes.ts'
import { FencingGate } from './gate.ts'
import { grantEvidence, hearsGuardOf, msUntilSuspicion } from './grants/contacts.ts'
import { type FollowGuardRules, GuardPaths, type PathNeeds } from './grants/guard-paths.ts'
import { guardedPod } from './guarded-pods.ts'
import { type Machine, type MachineNeeds, thisMachine } from './machine.ts'
import { OwnServer } from './own-server.ts'
import { confirm, needsConfirmation } from './protocol/confirmation.ts'
import type { Hosts } from './protocol/lease.ts'
import { type FencingLog, type GuardedPod, hasOpenFence, isReplaced } from './protocol/records.ts'
import { isBound } from './protocol/view.ts'
import { fenceReporter } from './reporter.ts'
import { type FencingStatus, type GuardHealth, warningsOf } from './status.ts'
import type { HungAgent } from './supervision.ts'

interface Needs extends MachineNeeds, PathNeeds, CleanerNeeds {
  neighbours: NeighbourMonitor
}

const guardStartMs = 20_000

export async function start(
  node: Needs,
  machine: Machine = thisMachine(node),
): Promise<
  Started<{
    hungAgent?: HungAgent
    followGuardRules: FollowGuardRules
    guardHealth(): GuardHealth
    hearsGuardOf(name: string): boolean
  }>
> {
  const { siteLogs, podGates, neighbours } = node
  const { nodeName } = node.assignment
  const log = node.log.child('fencing')
  const view = node.localApi.registry.view()
  const { files, freezer, onLink, supervision } = machine
  const site = (): string => siteLogs.own?.status.site ?? siteOf(view.get(nodes, '', nodeName)?.object) ?? ''
  const fencingLog = (): FencingLog | undefined => {
    const [{ own }, client] = [siteLogs, siteLogs.of(site())]
    return own && client && { own, client }
  }
  const isServer = (name: string): boolean => {
    const other = view.get(nodes, '', name)?.object
    return other !== undefined && siteOf(other) === site() && !isEdgeNode(other)
  }
  const asGuarded = (pod: Pod | undefined, staysHere = podGates.staysHere): GuardedPod | undefined => {
    const isLive = pod !== undefined && !['Succeeded', 'Failed'].includes(pod.status?.phase ?? '')
    return isLive && podGates.worker
      ? guardedPod(pod, podGates.worker.freezerOf(pod), site(), view, siteLogs.own?.records, staysHere)
      : undefined
  }
  const addresses = (): Hosts =>
    Object.fromEntries(
      neighbours.status.filter(({ name }) => isServer(name)).map(({ name, address }) => [name, address]),
    )
  const paths = new GuardPaths(node, files)
  let failure: Error | undefined
  let workedMs = performance.now()
  const server: OwnServer = new OwnServer({
    ...machine,
    name: nodeName,
    found: () => podGates.worker?.localPods()?.flatMap(({ pod }) => asGuarded(pod) ?? []) ?? [],
    isBound: (pod) => isBound(view, splitKey(pod.name).namespace, site()),
    released: () =>
      podGates.worker
        ?.localPods()
        ?.flatMap(({ uid, pod }) => (asGuarded(pod, () => false) && !asGuarded(pod) ? uid : [])) ?? [],
    ownAddresses: () => onLink.ownAddresses,
    hosts: () => onLink.of(addresses()),
    grants: paths.grants,
    log,
  })

  const confirmer = new Reconciler({
    async reconcile() {
      const current = fencingLog()
      const isLearner = current?.own.status.voters.includes(nodeName) === false
      const hosts = { ...server.order?.hosts, ...addresses() }
      server.setPeers(siteLogs.of(site()) && paths.peersOf(hosts, isLearner))
      if (current) {
        if (needsConfirmation(server, current)) await confirm(server, current)
        else if (current.own.status.leader) server.noteIdle()
      } else if (siteLogs.of(site())) throw new StoreError('NoQuorum', 'this node has not received the site log')
      else if (server.order?.pods.length) server.instruct({ ...server.order, pods: [] })
      failure = undefined
      return current && msUntilNextTick(confirmEveryMs)
    },
    failed(error) {
      failure = error
    },
    retry: 500,
    cooldownMs: () => 200,
  })
  // Separate, because a confirmation can wait for several seconds.
  let wasFrozen = false
  const keeper = new Reconciler({
    reconcile() {
      server.releasePods()
      server.keepGuard()
      const arbiter = siteLogs.own?.status.arbiter
      paths.observe(server.order?.peers, arbiter)
      supervision.update({ hasSiteLog: siteLogs.own !== undefined, hasGuard: server.needsGuard })
      const isWorking = !server.needsGuard || server.launcher.isWorking
      if (isWorking) workedMs = performance.now()
      const pods = namesOf(server.frozen).join(' ')
      if (pods && !wasFrozen && !server.hasFault)
        log.warn('pods are frozen, because this server is isolated from its site', { pods })
      wasFrozen = pods !== ''
      if (gate.hasChanged()) podGates.worker?.wakeHeld()
      cleaner.wake()
      if (!server.order?.peers) return siteLogs.of(site()) || server.banned.length > 0 ? confirmEveryMs / 2 : undefined
      // With the router as the third vote, one missed challenge must start the probes of the neighbour.
      const isUrgent = arbiter === routerArbiter || !isWorking || wasFrozen || gate.isHolding
      if (isUrgent) return challengeEveryMs
      // The watchdog is already counting for a hung guard, so its replacement must not wait for a tick.
      const overdueInMs = (files.report?.atMs ?? 0) + guardHangsAfterMs - files.nowMs()
      return Math.min(msUntilNextTick(confirmEveryMs), Math.max(challengeEveryMs, overdueInMs))
    },
    failed: ({ message }) => log.warn('the guard was not started; trying again', { error: message }),
    retry: confirmEveryMs,
  })
  const { cleaner, cleanupFailure } = createCleaner(node, server, fencingLog)
  const report = fenceReporter(nodeName, siteLogs.own?.status.fork, log)
  const reportFailure = new SiteStepFailure('fence a silent server', siteLogs)
  const reporter = new Reconciler({
    async reconcile() {
      const current = fencingLog()
      const hasChanged = current && (await report(current, neighbours, grantEvidence(files)))
      reportFailure.note(undefined)
      if (!current) return undefined
      if (hasChanged) return 0
      const peers = server.order?.peers
      return peers
        ? msUntilSuspicion(files, Object.keys(peers.others), hasOpenFence(current.own.records))
        : confirmEveryMs
    },
    failed({ message }) {
      log.debug('a fence was not recorded', { error: message })
      reportFailure.note(message)
    },
    retry: confirmEveryMs,
  })
  const reconcilers = [confirmer, keeper, cleaner, reporter]
  const wake = (): void => {
    for (const reconciler of reconcilers) reconciler.wake()
  }
  const unsubscribe = siteLogs.onChange(wake)

  const gate: FencingGate = new FencingGate(wake, (object) => {
    if (server.isBanned(uidOf(object))) return 'banned'
    const pod = siteLogs.of(site()) && asGuarded(object)
    return (
      pod && {
        hasFreezer: freezer.hasFreezer(pod.freezer),
        isRunnable: server.isRunnable(pod),
        lacksQuorum: failure instanceof StoreError,
        isReplaced: siteLogs.own !== undefined && isReplaced(pod, nodeName, siteLogs.own.records),
      }
    )
  })
  podGates.gates.add(gate)
  const status = (): FencingStatus | undefined => {
    const [guarded, frozen] = [namesOf(server.guarded), namesOf(server.frozen)]
    const waiting = failure ? namesOf(server.pods()).filter((name) => !guarded.includes(name)) : []
    if (!server.needsGuard && waiting.length === 0) return undefined
    const stalled = performance.now() - workedMs > guardStartMs ? 'its guard process does not respond' : undefined
    const error = failure && !(failure instanceof StoreError) ? failure.message : stalled
    return {
      guarded,
      frozen,
      waiting,
      isExempt: files.isExempt,
      hasWatchdog: files.report?.hasWatchdog === true,
      watchdogProblem: supervision.deviceRoot && files.report?.watchdogProblem,
      error,
    }
  }
  return {
    gives: {
      hungAgent: supervision.hungAgent,
      hearsGuardOf: (name) => hearsGuardOf(files, name),
      followGuardRules: paths.followRules,
      guardHealth: () => ({
        isFailing: status()?.error !== undefined,
        unreachable: paths.unreachable,
        resetsFor: server.resetsFor,
      }),
    },
    // As `one-node`, so that a stopping agent does not wait for a quorum.
    runnables: reconcilers.map((reconciler) => ({ runsOn: 'one-node', reconciler, firstDelayMs: 0 })),
    async stop() {
      unsubscribe()
      supervision.stop()
    },
    status: () => ({ fencing: status() }),
    warnings: () => [
      ...warningsOf(status(), server.hasFault),
      ...paths.warnings,
      ...heldVolumeWarnings(view, siteLogs.own),
      ...reportFailure.warnings,
      ...cleanupFailure.warnings,
    ],
    metrics: () => [
      gauge('skein_fencing_frozen_pods', 'Pods that are frozen because this node is isolated.', server.frozen.length),
    ],
  }
}

const namesOf = (pods: readonly GuardedPod[]): string[] => pods.map(({ name }) => name)
