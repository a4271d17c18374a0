import type { SiteSwitch } from '../../../../api/client/site-switch.ts'
import { createCa, issueCertificate } from '../../../../mesh/identity/certificate.ts'
import type { NodeMesh } from '../../../../mesh/node/index.ts'
import type { ComponentSources } from '../../../cluster/component-options.ts'
import { handle } from '../../../framework/admin-rpc.ts'
import type { RunningNode, Started } from '../../../framework/feature.ts'
import type { OnLeader } from '../../../framework/runnable.ts'
import type { ClusterRanges } from '../../../network/address/cluster-ranges.ts'
import type { NetworkAccess } from '../../../network/network-access.ts'
import type { AgentPorts } from '../../../network/ownership/agent-ports.ts'
import { listAddressesCall } from '../addresses/index.ts'
import { releaseProxy } from './disabled.ts'
import { IngressWatch } from './ingress.ts'
import { listRoutesCall } from './rpc.ts'
import { withOutages } from './status/outages.ts'
import { systemLookUp } from './watch/external-names.ts'

interface Needs extends ComponentSources {
  running: RunningNode
  ranges: ClusterRanges
  mesh: NodeMesh
  routingSwitch: SiteSwitch
  ownPorts: AgentPorts
  networkAccess: NetworkAccess
}

/** Runs the proxy for Ingresses and Gateways once the first one needs it. The node's start does not wait for it. */
export async function start({
  running,
  options,
  assignment,
  ranges,
  directory,
  payload,
  mesh,
  routingSwitch,
  ownPorts,
  networkAccess,
  log,
}: Needs): Promise<Started> {
  const { clock } = mesh
  const client = routingSwitch.client('system:skein-proxy')
  if (options.disabled?.includes('traefik')) {
    networkAccess.setProxyServing(false)
    return { ...releaseProxy(client, assignment.nodeName, directory, log), admin: [handle(listRoutesCall, () => [])] }
  }
  const watch = new IngressWatch({
    directory,
    payload,
    clock,
    nodeName: assignment.nodeName,
    serviceCidr: assignment.serviceCidr,
    clusterCidr: assignment.clusterCidr,
    ranges,
    lookUp: (name) => systemLookUp(name, ranges.all('family')),
    clusterDomain: assignment.clusterDomain,
    network: networkAccess,
    client,
    reservedPorts: [...[...options.listen, options.mesh.listen].map(({ port }) => port), ...Object.values(ownPorts)],
    makeStandIn: () => standInCertificate(clock.nowMs()),
    log: log.child('ingress'),
  })
  const writeStatuses: OnLeader['start'] = ({ client }) => {
    watch.lead(client)
    return { stop: async () => watch.lead(undefined) }
  }
  return {
    runnables: [{ runsOn: 'leader', client, log: log.child('ingress'), start: writeStatuses }],
    stop: () => watch.stop(),
    warnings: () => watch.proxy?.warnings ?? [],
    refreshMetrics: async () => watch.proxy?.sockets.refreshMetrics(),
    metrics: () => watch.proxy?.sockets.metrics.samples() ?? [],
    admin: [
      handle(listRoutesCall, async () => {
        const routes = watch.proxy?.overview() ?? []
        // The routes are listed also while no address is observed.
        const states = routes.length > 0 ? await running.admin.call(listAddressesCall).catch(() => undefined) : []
        return withOutages(routes, states ?? [])
      }),
    ],
  }
}

/** Signed by a throwaway CA, so the key is worthless to an attacker who extracts it from the proxy. */
async function standInCertificate(nowMs: number): Promise<string> {
  const [commonName, lifetimeMs] = ['Skein: no certificate for this host', 3650 * 86_400_000]
  const authority = await createCa('Skein stand-in', nowMs, lifetimeMs)
  const made = await issueCertificate(authority, {
    commonName,
    dnsNames: ['skein.invalid'],
    uses: ['server'],
    nowMs,
    lifetimeMs,
  })
  return `${made.certificatePem}\n${made.keyPem}\n`
}
