import { anyRole, peersOnly } from '../../../mesh/link/links.ts'
import { Mesh, type MeshSources } from '../../cluster/mesh.ts'
import type { Started } from '../../framework/feature.ts'
import { counter } from '../../framework/metrics.ts'
import { TrafficAttribution } from '../../framework/traffic-attribution.ts'
import { linkMetrics } from '../metrics/mesh.ts'
import { linkWarnings, namedLinks } from '../status/link-status.ts'
import { damageWarnings } from '../status/stored-data.ts'
import { logMissing } from '../status/warnings.ts'
import { refusedAddress } from './refused-address.ts'

interface Needs extends MeshSources {
  /** Stops the node. The error says why, and what to do. */
  ended(error: Error): void
}

/** Opens the transports to other nodes. No link is established before the store starts. */
export async function start(node: Needs): Promise<Started<{ mesh: Mesh; attribution: TrafficAttribution }>> {
  const failed = (cause: Error) =>
    node.ended(new Error(`${cause.message}; correct the problem, then start the node again`, { cause }))
  const mesh = await Mesh.open(node, failed).catch((error) => {
    throw refusedAddress(error, '--mesh-listen')
  })
  const { links, consensus } = mesh
  const named = (roles = anyRole) => namedLinks(links.status(roles), (key) => mesh.nameOf(key))
  return {
    gives: { mesh, attribution: new TrafficAttribution() },
    stop: () => mesh.stop(),
    status: () => ({ clusterTime: new Date(consensus.clock.nowMs()).toISOString(), links: named() }),
    warnings: () => [
      ...linkWarnings(named(peersOnly)),
      ...(consensus.waitsForQuorum ? [logMissing()] : []),
      ...damageWarnings(consensus.damage.status),
    ],
    metrics: () => [
      ...linkMetrics(links.status(anyRole), (key) => mesh.nameOf(key)),
      counter(
        'skein_store_damage_found_total',
        'Damaged parts found in the files of the replicated log.',
        consensus.damage.status.found,
      ),
    ],
  }
}
