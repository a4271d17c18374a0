import { existsSync } from 'node:fs'
import type { LocalApi } from '../../../../api/local/local-api.ts'
import { rolebindings } from '../../../../api/schema/generated/resources.ts'
import type { RoleBinding } from '../../../../api/schema/generated/types/rbac-v1.ts'
import type { Gateway } from '../../../../api/server/gateway.ts'
import type { LiveKeyring } from '../../../../mesh/identity/keys/live-keyring.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { Mesh } from '../../../../mesh/node/index.ts'
import type { NodeAssignment } from '../../../cluster/assignment/node-assignment.ts'
import { handle } from '../../../framework/admin-rpc.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { RunningNode, Started } from '../../../framework/feature.ts'
import type { Warning } from '../../../framework/warning.ts'
import type { SingleSignOn } from '../../access/oidc/index.ts'
import type { Dashboard, LoopbackDashboard } from './dashboard.ts'
import { reportStream } from './mesh/peer-rpc.ts'
import { ownReport, reportsAndHeartbeats } from './mesh/report.ts'
import { closeDashboardCall, openDashboardCall } from './rpc.ts'
import { type NamedUser, ownNamespace } from './server/own-namespace.ts'
import { dashboardNotServed } from './warnings.ts'

interface Needs {
  directory: DataDirectory
  assignment: NodeAssignment
  liveKeyring: LiveKeyring
  mesh: Mesh
  apiGateway: Gateway
  singleSignOn: SingleSignOn
  localApi: LocalApi
  running: RunningNode
  log: Logger
}

/** The web dashboard. Its code is not loaded and no port is open until `skein dashboard` enables it. */
export async function start({
  directory,
  assignment,
  liveKeyring,
  mesh,
  apiGateway,
  singleSignOn,
  localApi,
  running,
  log,
}: Needs): Promise<Started<{ serveDashboard(): Promise<LoopbackDashboard> }>> {
  const sources = {
    directory,
    nodeName: assignment.nodeName,
    clusterName: assignment.clusterName,
    liveKeyring,
    gateway: apiGateway,
    singleSignOn,
    namespaceOf: (user: NamedUser) =>
      ownNamespace(localApi.registry.view().list(rolebindings) as unknown as RoleBinding[], user),
    tunnels: mesh.tunnels,
    clock: mesh.consensus.clock,
    log: log.child('page'),
    members: () => mesh.roster.members,
    ownReport: () => ownReport(running),
  }
  reportStream.serve(mesh.tunnels, ({ isSlow }) => reportsAndHeartbeats(sources.ownReport, isSlow))
  let loaded: Dashboard | undefined
  let warnings: Warning[] = []
  let last: Promise<unknown> = Promise.resolve()
  const load = async () => {
    const { Dashboard } = await import('./dashboard.ts')
    loaded ??= new Dashboard(sources)
    return loaded
  }
  const inTurn = <Answer>(act: (page: Dashboard) => Promise<Answer>) => {
    const acting = last.then(async () => {
      const answer = await act(await load())
      warnings = []
      return answer
    })
    // The caller gets the error from `acting`.
    last = acting.catch(() => {})
    return acting
  }
  /** Serves the dashboard without any sessions, if it is enabled. */
  const restart = () => {
    if (!existsSync(directory.page) && loaded === undefined) return
    // A failure becomes a warning, because the node can run without its dashboard.
    inTurn((page) => page.stop().then(() => page.resume())).catch((error: Error) => {
      warnings = [dashboardNotServed(error.message)]
    })
  }
  restart()
  const unfollow = liveKeyring.onLockout(restart)
  return {
    gives: { serveDashboard: async () => (await load()).serveOnLoopback() },
    stop() {
      unfollow()
      return last.then(() => loaded?.stop())
    },
    warnings: () => warnings,
    admin: [
      handle(openDashboardCall, (request) => inTurn((page) => page.open(request))),
      handle(closeDashboardCall, () => inTurn((page) => page.close())),
    ],
  }
}
