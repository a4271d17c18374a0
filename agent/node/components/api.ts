import { isIP } from 'node:net'
import { join } from 'node:path'
import { isAdministrator } from '../../../api/auth/authorizer.ts'
import type { Revocations } from '../../../api/auth/revocations.ts'
import { TokenKeys } from '../../../api/auth/token-keys.ts'
import type { LocalApi } from '../../../api/local/local-api.ts'
import type { Gateway } from '../../../api/server/gateway.ts'
import type { ApiMonitoring } from '../../../api/server/monitoring/monitoring.ts'
import {
  type ApiServer,
  type ApiServerOptions,
  type ExternalAuthentication,
  startApiServer,
} from '../../../api/server/server.ts'
import { versionInfo } from '../../../api/server/version.ts'
import type { LiveKeyring } from '../../../mesh/identity/keys/live-keyring.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import type { Mesh } from '../../../mesh/node/index.ts'
import type { ClusterAddresses } from '../../cluster/assignment/cluster-addresses.ts'
import type { NodeAssignment } from '../../cluster/assignment/node-assignment.ts'
import { CertificateRenewal } from '../../cluster/certificate/renewal.ts'
import { apiServingNames, openServingCertificate } from '../../cluster/certificate/serving.ts'
import { clientCas, servingCa, tokenKeys } from '../../cluster/certificate/trust.ts'
import type { MemberOptions } from '../../cluster/flags.ts'
import type { NodePodStreams } from '../../cluster/pod-stream/node-pod-streams.ts'
import type { AuditFiles } from '../../feature/access/audit/index.ts'
import type { ApiServers } from '../../feature/sites/autonomy/index.ts'
import { adminRoute } from '../../framework/admin-api/api-route.ts'
import type { AdminNode } from '../../framework/admin-api/dispatch.ts'
import type { DataDirectory } from '../../framework/data-directory.ts'
import type { RunningNode, Started } from '../../framework/feature.ts'
import { release } from '../../framework/release.ts'
import type { OverlayAddress } from '../../network/overlay-address.ts'
import { refusedAddress } from '../status/refused-address.ts'
import { auditPolicyInvalid, memoryBudgetExhausted, objectsNearLimit } from '../status/warnings.ts'

interface Needs {
  siteHints: ApiServers['hints']
  options: MemberOptions
  directory: DataDirectory
  assignment: NodeAssignment
  liveKeyring: LiveKeyring
  addresses: ClusterAddresses
  mesh: Mesh
  podStreams: NodePodStreams
  auditFiles: AuditFiles
  adminNode: AdminNode
  /** The address to which traffic for the API's ClusterIP is forwarded. */
  edgeApiEndpoint: { host: string; port: number }
  apiEndpoint: { host: string; port: number }
  overlayAddress: OverlayAddress
  localApi: LocalApi
  revocations: Revocations
  externalAuthentication: ExternalAuthentication
  running: RunningNode
  log: Logger
}

interface Gives {
  apiGateway: Gateway
  apiServers: ApiServers
  tokenKeys: TokenKeys
  apiMonitoring: ApiMonitoring
  certifyApi(hosts: string[]): Promise<void>
}

/** Serves the Kubernetes API over TLS, and renews its certificate. */
export async function start(node: Needs): Promise<Started<Gives>> {
  const { options, assignment, directory, liveKeyring, addresses, running } = node
  const { clock } = node.mesh.consensus
  const log = node.log.child('api')
  const reachable = [addresses.apiService, addresses.node, ...options.listen.map(({ host }) => host)]
  const names = apiServingNames(assignment.clusterDomain, reachable, assignment.nodeName)
  for (const name of options.tlsSans ?? []) {
    const list = isIP(name) ? names.addresses : names.dnsNames
    if (!list.includes(name)) list.push(name)
  }
  const keyring = liveKeyring.current
  const authority = servingCa(keyring)
  const { certificateLifetimeMs: lifetimeMs } = options
  const certificate = { path: directory.servingCertificate, authority, names, clock, log, lifetimeMs }
  const serving = await openServingCertificate(certificate.path, authority, names, clock.nowMs(), lifetimeMs)
  const settings: ApiServerOptions = {
    api: node.localApi,
    clock,
    log,
    listen: [...options.listen, node.edgeApiEndpoint],
    serving,
    clientAuthorities: clientCas(keyring),
    authority: () => liveKeyring.current.authority,
    serviceAccountKeys: new TokenKeys(tokenKeys(keyring)),
    issuer: `https://kubernetes.default.svc.${assignment.clusterDomain}`,
    podStreams: node.podStreams,
    omitsResourceMetrics: options.disabled?.includes('metrics-server'),
    audit: node.auditFiles,
    delegate: adminRoute(node.adminNode),
    revocations: node.revocations,
    externalAuthentication: node.externalAuthentication,
    socketDirectory: join(directory.run, 'api'),
    version: versionInfo({ version: release.version, commit: release.commit, date: '' }),
  }
  const hints = node.siteHints
  const server = await startApiServer({ ...settings, site: hints }).catch((error) => {
    throw refusedAddress(error, '--listen')
  })
  node.auditFiles.isAdministrator = (user) => isAdministrator(server.authorizer, user)
  if (node.apiEndpoint !== node.edgeApiEndpoint)
    await node.overlayAddress.whenAssigned(() => server.listen(node.apiEndpoint))
  server.metrics.addSource(
    () => running.metrics(),
    () => running.refreshMetrics(),
  )
  const servers = new Set<ApiServer>([server])
  const serve = (next: ApiServerOptions['serving']) => {
    settings.serving = { ...next, clientAuthorities: clientCas(liveKeyring.current) }
    for (const each of servers) each.serve(settings.serving)
  }
  const renewal = new CertificateRenewal(certificate, serving, serve)
  const followKeys = () => {
    settings.serviceAccountKeys.replace(tokenKeys(liveKeyring.current))
    serve(settings.serving)
    renewal.useCa(servingCa(liveKeyring.current))
  }
  const disconnect = () => {
    for (const each of servers) each.disconnect()
  }
  const subscriptions = [liveKeyring.onChange(followKeys), liveKeyring.onLockout(disconnect)]
  if (liveKeyring.current !== keyring) followKeys()
  const startFor: ApiServers['startFor'] = async (api) => {
    const other = await startApiServer({ ...settings, api, listen: [] })
    servers.add(other)
    const stop = () => {
      servers.delete(other)
      return other.stop()
    }
    return { ...other, stop }
  }
  const apiServers = { main: server, hints, startFor }
  const stop = async () => {
    for (const unsubscribe of subscriptions) unsubscribe()
    await renewal.stop()
    await server.stop()
  }
  const certifyApi = (hosts: string[]) => renewal.cover(hosts)
  const gives = {
    apiGateway: server.gateway,
    apiServers,
    certifyApi,
    tokenKeys: settings.serviceAccountKeys,
    apiMonitoring: server.monitoring,
  }
  const warnings = () => {
    const problem = server.auditPolicyProblem()
    const budgetBytes = [...servers].map((each) => each.exhaustedMemoryBudget()).find(Boolean)
    const objects = server.objectsNearLimit()
    return [
      ...(problem === undefined ? [] : [auditPolicyInvalid(problem)]),
      ...(budgetBytes === undefined ? [] : [memoryBudgetExhausted(budgetBytes)]),
      ...(objects === undefined ? [] : [objectsNearLimit(objects)]),
    ]
  }
  return { gives, stop, warnings }
}
