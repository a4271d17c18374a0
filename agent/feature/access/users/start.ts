import type { Revocations } from '../../../../api/auth/revocations.ts'
import type { LocalApi } from '../../../../api/local/local-api.ts'
import { clusterrolebindings, rolebindings } from '../../../../api/schema/generated/resources.ts'
import type { RoleBinding } from '../../../../api/schema/generated/types/rbac-v1.ts'
import { within } from '../../../../mesh/clock/deadline.ts'
import type { LiveKeyring } from '../../../../mesh/identity/keys/live-keyring.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { Mesh } from '../../../../mesh/node/index.ts'
import type { NodeAssignment } from '../../../cluster/assignment/node-assignment.ts'
import type { OpenCluster } from '../../../cluster/cluster.ts'
import { handle } from '../../../framework/admin-rpc.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { RunningNode, Started } from '../../../framework/feature.ts'
import { gauge } from '../../../framework/metrics.ts'
import { UserAdmin } from './admin.ts'
import { forwardedWriteGuard } from './forwarded-writes.ts'
import { issueKubeconfig } from './issue.ts'
import { Ledger } from './ledger.ts'
import { leftoversOf } from './leftovers.ts'
import { revocationCall } from './peer-rpc.ts'
import type { UserChange } from './records.ts'
import { userReports } from './report-api.ts'
import { revocationsOf } from './revocations.ts'
import { expiryRisks } from './risks.ts'
import { rolesOf } from './roles.ts'
import { admitCall, kubeconfigCall, listCall, recordCall, revokeCall } from './rpc.ts'
import type { UserOverview } from './shared/summary.ts'
import { UserCertificates } from './user-certificates.ts'
import { revocationPending } from './warnings.ts'

interface Needs {
  directory: DataDirectory
  assignment: NodeAssignment
  mesh: Mesh
  cluster: OpenCluster
  localApi: LocalApi
  liveKeyring: LiveKeyring
  running: RunningNode
  log: Logger
}

/** The sender of a revocation commits it. Its receivers wait this long before they try too. */
const senderFirstMs = 5000

export async function start(
  node: Needs,
): Promise<Started<{ revocations: Revocations; userCertificates: UserCertificates }>> {
  const { mesh, cluster, localApi } = node
  const log = node.log.child('users')
  const nowMs = () => mesh.consensus.clock.nowMs()
  const { nodeName } = node.assignment
  const ledger = await Ledger.open({
    store: cluster.store,
    nodeName,
    directory: node.directory.pendingUsers,
    nowMs,
    log,
  })
  const certificates = new UserCertificates(ledger)
  const admin = new UserAdmin({
    ledger,
    certificates,
    broadcast: (change) => broadcast(node, change),
    leftoversOf: (name) => leftoversOf(localApi.registry, name),
  })
  revocationCall.serve(mesh.tunnels, async (change) => {
    // A removed node may still reach a cut-off peer, so this call must never grant access.
    if (!isRevocation(change)) throw new Error('only revocations are accepted')
    await ledger.hold(change, senderFirstMs)
  })
  const withRoles = (): UserOverview => {
    const [overview, view] = [certificates.overview(), localApi.registry.view()]
    const bindings = [...view.list(clusterrolebindings), ...view.list(rolebindings)] as unknown as RoleBinding[]
    return {
      ...overview,
      certificates: overview.certificates.map((one) => ({ ...one, roles: rolesOf(one, bindings) })),
    }
  }
  localApi.registry.define(userReports({ overview: withRoles }))
  const revocations = revocationsOf(ledger)
  const isLeader = (): boolean => mesh.consensus.leadership.role === 'leader'
  localApi.registry.admission.add(forwardedWriteGuard(cluster.store, revocations, isLeader))
  return {
    gives: { revocations, userCertificates: certificates },
    stop: () => ledger.stop(),
    warnings() {
      const late = [...ledger.pending].filter(
        (one) => isRevocation(one) && nowMs() - one.value.timeMs > 2 * senderFirstMs,
      )
      return late.length === 0 ? [] : [revocationPending(late.length)]
    },
    risks: () => expiryRisks(certificates.overview().certificates, nowMs()),
    metrics() {
      const overview = certificates.overview()
      return [
        gauge('skein_revoked_users', 'User names that are revoked.', overview.revokedUsers.length),
        ...[...Map.groupBy(overview.certificates, ({ state }) => state)].map(([state, { length }]) =>
          gauge('skein_client_certificates', 'Known client certificates, by state.', length, { state }),
        ),
      ]
    },
    admin: [
      handle(listCall, withRoles),
      handle(kubeconfigCall, async (order) => {
        const status = await node.running.status()
        return issueKubeconfig({ directory: node.directory, keyring: node.liveKeyring.current, status }, order)
      }),
      handle(recordCall, ({ certificatePem }) => admin.record(certificatePem)),
      handle(revokeCall, async (target) => {
        const revoked = await admin.revoke(target)
        log.info('revoked access', { user: target.name, id: target.id })
        return revoked
      }),
      handle(admitCall, async (target) => {
        const admitted = await admin.admit(target)
        log.info('restored access', { user: target.name, id: target.id })
        return admitted
      }),
    ],
  }
}

const isRevocation = ({ kind, value }: UserChange) =>
  (kind === 'revoked' || kind === 'revokedName') && 'isSet' in value && value.isSet

async function broadcast({ mesh, cluster }: Needs, change: UserChange): Promise<string[]> {
  const others = cluster.membership.members.filter(({ key }) => key !== mesh.links.self)
  const results = await Promise.allSettled(
    others.map(({ key }) =>
      within(revocationCall.timeoutMs, revocationCall.ask(mesh.tunnels, key, change), () => new Error('no response')),
    ),
  )
  return others.filter((_, index) => results[index]!.status === 'rejected').map(({ name }) => name)
}
