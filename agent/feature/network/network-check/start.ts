import { systemClock } from '../../../../mesh/clock/clock.ts'
import type { NodeMesh } from '../../../../mesh/node/index.ts'
import { dhtOf } from '../../../../mesh/swarm/dht-choice.ts'
import { handle } from '../../../framework/admin-rpc.ts'
import type { RunningNode, Started } from '../../../framework/feature.ts'
import { probeGateway } from '../port-mapping/index.ts'
import { contactsOf, networkWarnings } from './link-evidence.ts'
import { type NetworkReport, reportOf } from './report.ts'
import { networkCheckCall } from './rpc.ts'

interface Needs {
  mesh: Pick<NodeMesh, 'swarm' | 'links' | 'finding'>
  running: Pick<RunningNode, 'status'>
}

export async function start({ mesh, running }: Needs): Promise<Started> {
  const { swarm, links } = mesh
  const askRouter = async () => {
    const { portMapping } = await running.status()
    // Where port mapping is off, the router is left alone.
    const mayAsk = portMapping !== undefined && portMapping.state !== 'off' && portMapping.state !== 'public'
    return { portMapping, router: mayAsk ? await probeGateway() : undefined }
  }
  const check = async (): Promise<NetworkReport> => {
    const [seen, ofRouter] = await Promise.all([swarm.probe(), askRouter()])
    return reportOf({ ...seen, contacts: [...(seen.contacts ?? []), ...contactsOf(links.status())] }, ofRouter)
  }
  /** Concurrent calls share one probe. */
  let checking: Promise<NetworkReport> | undefined
  return {
    admin: [
      handle(networkCheckCall, () => {
        checking ??= check().finally(() => {
          checking = undefined
        })
        return checking
      }),
    ],
    warnings() {
      if (swarm.network.facts().dht !== 'silent') return []
      const status = links.status()
      return networkWarnings({
        facts: swarm.network.facts({ contacts: contactsOf(status) }),
        dht: dhtOf(mesh.finding),
        hasResponded: swarm.network.hasResponded,
        links: status,
        nowMs: systemClock.nowMs(),
      })
    },
  }
}
