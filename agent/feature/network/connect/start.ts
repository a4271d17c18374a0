import { closeQuietly } from '../../../../mesh/link/first-to-open.ts'
import { handle } from '../../../framework/admin-rpc.ts'
import type { Started } from '../../../framework/feature.ts'
import { sessionsCall } from './protocol/peer-rpc.ts'
import { addCall, addUserCall, countCall, listCall, removeCall } from './protocol/rpc.ts'
import { accessRisks } from './risks.ts'
import type { Needs } from './server/needs.ts'
import { Profiles } from './server/profiles.ts'
import type { ConnectService } from './server/service.ts'

/** Follows the profiles. The code that serves clients is loaded when the first client arrives. */
export async function start(node: Needs): Promise<Started> {
  const { mesh, cluster, assignment } = node
  const log = node.log.child('connect')
  const profiles = await Profiles.open(cluster.store, assignment.nodeName, log, () => mesh.exposure.review())
  const stopExpecting = mesh.exposure.expect('profile', () => profiles.needDht(mesh.clock.nowMs()))
  let service: ConnectService | undefined
  let isStopped = false
  const stopServing = mesh.guests.serve({
    isAllowed: (key) => [profiles.byKey, profiles.byRelayKey].some((map) => map.has(key.toString('hex'))),
    async accept(stream, host) {
      const { startService } = await import('./server/service.ts')
      if (isStopped) return closeQuietly(stream)
      service ??= startService({ ...node, log }, profiles)
      await service.accept(stream, host)
    },
  })
  const ownSessions = async () => service?.sessions.summaries() ?? []
  const report = async () => (await import('./server/report.ts')).clusterReport(node, profiles, ownSessions)
  sessionsCall.serve(mesh.tunnels, ownSessions)
  return {
    async stop() {
      isStopped = true
      stopServing()
      stopExpecting()
      await service?.stop()
      await profiles.stop()
    },
    warnings: () => service?.usage.warnings() ?? [],
    async risks() {
      const members = cluster.membership.members.map(({ key, name }) => ({ ...cluster.membership.finding(key), name }))
      const { tenantRisks } = await import('./server/tenants.ts')
      return {
        risks: [...accessRisks(members, profiles.byKey.size).risks, ...tenantRisks(node.localApi.registry.view())],
      }
    },
    metrics: () => service?.usage.metrics() ?? [],
    admin: [
      handle(listCall, report),
      handle(countCall, () => profiles.byKey.size),
      handle(addCall, async (request) =>
        (await import('./server/add-profile.ts')).addProfile({ ...node, log }, profiles, request),
      ),
      handle(addUserCall, async (request) =>
        (await import('./server/add-user.ts')).addUser({ ...node, log }, profiles, request),
      ),
      handle(removeCall, ({ id }) => profiles.remove(id)),
    ],
  }
}
