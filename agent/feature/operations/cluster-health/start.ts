import type { LocalApi } from '../../../../api/local/local-api.ts'
import { namespaces } from '../../../../api/schema/generated/resources.ts'
import type { Mesh } from '../../../../mesh/node/index.ts'
import type { NodeAssignment } from '../../../cluster/assignment/node-assignment.ts'
import { nodeDetailsCall } from '../../../cluster/rpc.ts'
import { AdminRefusal, handle } from '../../../framework/admin-rpc.ts'
import type { RunningNode, Started } from '../../../framework/feature.ts'
import type { WarningId } from '../../../framework/warning.ts'
import { listAddressesCall } from '../../network/addresses/index.ts'
import { withRisks } from './at-risk.ts'
import { currentStates, sightingsCall } from './current-states.ts'
import type { ClusterFacts, Observation } from './incident/observation.ts'
import type { Outage } from './incident/outages.ts'
import type { IncidentRecord } from './incident/record.ts'
import { type HealthFindings, namespaceHealth } from './of-namespace.ts'
import { withAddressStates } from './published-addresses.ts'
import { healthCall, pastIncidentsCall } from './rpc.ts'
import type { Incident } from './shared/health.ts'
import { clusterHealth } from './summary.ts'

/** The alerts feature provides it, because it collects the nodes' warnings and replicates records without quorum. */
export interface HealthSource {
  facts: ClusterFacts
  observe(): Promise<{ seen: Observation; open: IncidentRecord[] }>
  outages(seen: Observation): Outage[]
  open(): Promise<IncidentRecord[]>
  acceptedRisks(): WarningId[]
  past(): Promise<Incident[]>
}

interface Needs {
  running: RunningNode
  assignment: NodeAssignment
  mesh: Mesh
  localApi: LocalApi
  healthSource: HealthSource
}

/** The users of all namespaces share one query for this long, which limits the traffic that they can cause between sites. */
const reuseMs = 10_000

export async function start({ running, assignment, mesh, localApi, healthSource }: Needs): Promise<Started> {
  const { facts } = healthSource
  sightingsCall.serve(mesh.tunnels, async () => facts.sightings())
  /** Concurrent callers share one query of the nodes. */
  let observing: ReturnType<HealthSource['observe']> | undefined
  const examine = async (): Promise<HealthFindings> => {
    observing ??= healthSource.observe().finally(() => {
      observing = undefined
    })
    const [{ seen, open }, found, addresses = []] = await Promise.all([
      observing,
      running.risks(),
      // A node without a pod network observes no addresses.
      running.admin.call(listAddressesCall).catch(() => undefined),
    ])
    const outages = healthSource.outages(seen)
    const health = withAddressStates(clusterHealth(assignment.clusterName, seen, open, outages), addresses)
    const warnings = [...seen.symptoms.map(({ warning }) => warning), ...found.risks]
    return { health: withRisks(health, found, healthSource.acceptedRisks()), warnings, outages }
  }
  let shared: Promise<HealthFindings> | undefined
  return {
    admin: [
      handle(healthCall, async ({ namespace }) => {
        if (namespace === undefined) return (await examine()).health
        if (!localApi.registry.view().get(namespaces, '', namespace))
          throw new AdminRefusal(`there is no namespace ${namespace}: see kubectl get namespaces`)
        shared ??= examine().finally(() => {
          setTimeout(() => {
            shared = undefined
          }, reuseMs).unref()
        })
        return namespaceHealth(await shared, namespace)
      }),
      handle(pastIncidentsCall, () => healthSource.past()),
      handle(nodeDetailsCall, async () => {
        const { servers, sites } = await currentStates(assignment.nodeName, mesh, facts, await healthSource.open())
        return facts.nodes().map(({ name, site, isVoter, version }) => ({
          name,
          site,
          voter: isVoter,
          version,
          status: servers.get(name),
          siteStatus: sites.get(site ?? ''),
        }))
      }),
    ],
  }
}
