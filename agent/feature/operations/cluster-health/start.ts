import type { NodeAssignment } from '../../../cluster/assignment/node-assignment.ts'
import type { Mesh } from '../../../cluster/mesh.ts'
import { nodeDetailsCall } from '../../../cluster/rpc.ts'
import { handle } from '../../../framework/admin-rpc.ts'
import type { RunningNode, Started } from '../../../framework/feature.ts'
import type { WarningId } from '../../../framework/warning.ts'
import { withRisks } from './at-risk.ts'
import { currentStates, sightingsCall } from './current-states.ts'
import type { ClusterFacts, Observation } from './incident/observation.ts'
import type { Outage } from './incident/outages.ts'
import type { IncidentRecord } from './incident/record.ts'
import { healthCall, pastIncidentsCall } from './rpc.ts'
import type { Incident } from './shared/health.ts'
import { clusterHealth } from './summary.ts'

/** The alerts feature provides it, because it collects the nodes' warnings and replicates records without quorum. */
export interface HealthSource {
  facts: ClusterFacts
  observe(): Promise<{ seen: Observation; open: IncidentRecord[] }>
  outages(): Outage[]
  open(): Promise<IncidentRecord[]>
  acceptedRisks(): WarningId[]
  past(): Promise<Incident[]>
}

interface Needs {
  running: RunningNode
  assignment: NodeAssignment
  mesh: Mesh
  healthSource: HealthSource
}

export async function start({ running, assignment, mesh, healthSource }: Needs): Promise<Started> {
  const { facts } = healthSource
  sightingsCall.serve(mesh.tunnels, async () => facts.sightings())
  /** Concurrent callers share one query of the nodes. */
  let observing: ReturnType<HealthSource['observe']> | undefined
  return {
    admin: [
      handle(healthCall, async () => {
        observing ??= healthSource.observe().finally(() => {
          observing = undefined
        })
        const [{ seen, open }, found] = await Promise.all([observing, running.risks()])
        const health = clusterHealth(assignment.clusterName, seen, open, healthSource.outages())
        return withRisks(health, found, healthSource.acceptedRisks())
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
