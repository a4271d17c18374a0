import { existsSync } from 'node:fs'
import type { Informer } from '../../../../api/client/informer.ts'
import { createInformer } from '../../../../api/client/reflector.ts'
import { siteLabel } from '../../../../api/object/site.ts'
import { namespaces, nodes } from '../../../../api/schema/generated/resources.ts'
import type { Node } from '../../../../api/schema/generated/types/core-v1.ts'
import { msUntilNextTick } from '../../../../mesh/clock/interval-boundary.ts'
import type { SiteLog } from '../../../../mesh/site-log/site-log.ts'
import { AdminRefusal, handle } from '../../../framework/admin-rpc.ts'
import type { Started } from '../../../framework/feature.ts'
import { createInformerOnUse } from '../../../framework/lifecycle/informer-on-use.ts'
import { gauge } from '../../../framework/metrics.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import type { LeaderTask } from '../../../framework/runnable.ts'
import type { SiteLogStatus, SiteLogs } from '../../../framework/state/site-logs.ts'
import { followKeys } from '../../../framework/state/store-keys.ts'
import type { Warning } from '../../../framework/warning.ts'
import type { Needs } from './needs.ts'
import type { LogDevices } from './open-log.ts'
import { connectSiteLogs } from './peer-rpc.ts'
import { keepsVote } from './primary-vote.ts'
import { registrationBy, registrationOfLost } from './registration.ts'
import { Registrations } from './registrations.ts'
import { takeoverCall } from './rpc.ts'
import { boundSites, isGivenUp, serversOf, siteOfNode } from './site-facts.ts'
import { sitePairOf } from './site-pair.ts'
import { siteLogKeys } from './state.ts'
import { siteLogFailing, siteLogNoQuorum, siteLogWaiting } from './warnings.ts'

/** The checks read only this node's memory, and repeat only on the cluster's leader and in sites that have or need a log. */
const recheckMs = 2000
/** Longer than a takeover takes. */
const warnAfterMs = 30_000

/** @param simulated only the failover simulator passes its own devices */
export async function start(node: Needs, simulated?: LogDevices): Promise<Started<{ siteLogs: SiteLogs }>> {
  const { mesh, cluster } = node
  const log = node.log.child('site-log')
  const listeners = new Set([(): void => mesh.consensus.pair.setSitePair(sitePairOf(node, own))])
  const changed = (): void => {
    for (const listener of listeners) queueMicrotask(listener)
  }
  const registrations = new Registrations(cluster.store, mesh.links.self)
  const { known } = registrations
  let own: SiteLog | undefined
  let devices = simulated
  let openError: string | undefined
  let workedMs = performance.now()
  const client = node.localApi.client('system:skein:site-log')
  let ownNode: Informer<Node> | undefined

  const opener = new Reconciler({
    async reconcile() {
      const bound = boundSites(node)
      if (!ownNode && bound.size + known.size > 0) {
        ownNode = createInformer(client, nodes, { fieldSelector: `metadata.name=${node.assignment.nodeName}`, log })
        ownNode.addHandler({ added: wake, updated: wake })
      }
      const site = siteOfNode(node, node.assignment.nodeName) ?? own?.status.site
      if (own && own.status.site !== site) {
        await own.leave()
        own = undefined
        changed()
      }
      const isWanted = site !== undefined && (known.has(site) || bound.has(site))
      if (isWanted && !own) {
        workedMs = performance.now()
        const { openDevices, openLog } = await import('./open-log.ts')
        devices ??= openDevices(node)
        own = await openLog(node, site, devices, registrations, changed)
        changed()
      }
      openError = undefined
      const registration = known.get(site ?? '')
      if (registration) await own?.follow(registration.generation, registration.founder)
      if (own?.status.leader) workedMs = performance.now()
      if (bound.size + known.size === 0) return undefined
      registrar.wake()
      const repeats = own || bound.has(site ?? '') || mesh.consensus.leadership.role === 'leader'
      return repeats ? msUntilNextTick(recheckMs) : undefined
    },
    failed({ message }) {
      openError = message
    },
    retry: recheckMs,
  })
  // Separate, because it waits for the cluster's quorum.
  const registrar: Reconciler = new Reconciler({
    async reconcile() {
      const { role, leader } = mesh.consensus.leadership
      const isLost = (site: string): boolean => isGivenUp(node, site)
      if (role === 'leader')
        for (const site of known.keys())
          await registrations.update(site, (stored) => (isLost(site) ? registrationOfLost(stored) : undefined))
      const replica = own
      if (replica === undefined || leader === null) return
      const { site } = replica.status
      await registrations.update(site, (stored) => (isLost(site) ? undefined : registrationBy(replica, stored)))
    },
    failed: ({ message }) => log.debug('a site log is not registered yet', { error: message }),
    retry: recheckMs,
  })
  const wake = (): void => opener.wake()
  const keys = await followKeys(siteLogKeys.prefix, { store: cluster.store, log }, (changes, isAll) => {
    registrations.apply(changes, isAll)
    if (changes.length === 0) return
    wake()
    changed()
  })
  const labelled = createInformerOnUse(node.localApi.registry, client, namespaces, {
    matches: ({ metadata }) => metadata.labels?.[siteLabel] !== undefined,
    labelSelector: siteLabel,
    log,
  })
  labelled.addHandler({ added: wake, updated: wake })
  const lead = (): LeaderTask => {
    wake()
    return { stop: async () => {} }
  }
  if (simulated || existsSync(node.directory.siteLog)) await opener.runNow()

  const clientOf = connectSiteLogs(node, () => own)
  const ownGeneration = (site: string): number => (own?.status.site === site ? own.status.generation : 0)
  const siteLogs: SiteLogs = {
    generationOf: (site) => Math.max(known.get(site)?.generation ?? 0, ownGeneration(site)),
    of(site) {
      const exists = known.get(site)?.founder !== undefined || siteLogs.own?.status.site === site
      return exists ? clientOf(site, siteLogs.generationOf(site)) : undefined
    },
    get own() {
      const status = own?.status
      return status?.hasLog && status.generation === siteLogs.generationOf(status.site) ? own : undefined
    },
    onChange(listener) {
      listeners.add(listener)
      return () => void listeners.delete(listener)
    },
  }
  const isLeaderSilent = (): boolean => (own?.leaderSilenceMs ?? 0) >= warnAfterMs
  const observed = (): SiteLogStatus | undefined =>
    own && { ...own.status, ...(isLeaderSilent() && { leader: undefined }) }
  const warnings = (): Warning[] => {
    const status = own?.status
    const error = openError ?? status?.error
    if (error !== undefined) return [siteLogFailing(error)]
    const isLeaderless = status?.leader ? isLeaderSilent() : performance.now() - workedMs >= warnAfterMs
    if (!status || !isLeaderless || !boundSites(node).has(status.site)) return []
    const copies = !status.hasLog ? 'not-here' : own!.hasOnlyCopy ? 'only-here' : 'several'
    if (siteLogs.of(status.site)) return [siteLogNoQuorum(status.site, copies)]
    return [
      siteLogWaiting(
        `site ${status.site} gets a quorum of its own once ${serversOf(node, status.site).join(', ')} are all connected`,
      ),
    ]
  }
  return {
    gives: { siteLogs },
    runnables: [
      { runsOn: 'every-node', reconciler: opener },
      { runsOn: 'one-node', reconciler: registrar },
      { runsOn: 'leader', client, log, start: lead },
    ],
    async stop() {
      labelled.stop()
      ownNode?.stop()
      const staysVoter = own && keepsVote(own.records, node.assignment.nodeName) && !(await devices!.isStayingDown())
      await Promise.all([keys.stop(), staysVoter ? own?.stop() : own?.leave()])
    },
    status: () => ({ siteLog: observed() }),
    warnings,
    metrics: () =>
      own
        ? [
            gauge(
              'skein_site_log_has_leader',
              "Whether this node knows a leader of its site's log.",
              observed()?.leader ? 1 : 0,
            ),
          ]
        : [],
    admin: [
      handle(takeoverCall, async ({ isDryRun }) => {
        const replica = own
        if (replica?.status.hasLog === false)
          throw new AdminRefusal(
            "this server has no copy of its site's log: run the command on another server of the site. If the others are lost, remove them with skein node remove --force, and this server begins a new log",
          )
        if (!replica)
          throw new AdminRefusal(
            'this node has no site log: run the command on a server of the site, or name one with --node',
          )
        const { site } = replica.status
        const isNeeded = await replica.barrier().then(
          () => false,
          () => true,
        )
        if (isNeeded && !isDryRun) await replica.takeOver().then(() => replica.barrier())
        const { nodeName } = node.assignment
        return { site, node: nodeName, isNeeded, others: serversOf(node, site).filter((name) => name !== nodeName) }
      }),
    ],
  }
}
