import { systemClock } from '../../../mesh/clock/clock.ts'
import { anyRole, peersOnly } from '../../../mesh/link/links.ts'
import type { Mesh } from '../../../mesh/node/index.ts'
import { knownVoters } from '../../../mesh/node/known-peers.ts'
import type { Witnesses } from '../../../mesh/pair/witnesses.ts'
import { type MeshSources, openMesh } from '../../cluster/mesh.ts'
import { DiskGuard } from '../../cluster/recovery/disk-guard.ts'
import { RestartRequested } from '../../feature/operations/upgrade/index.ts'
import { NeighbourWatch } from '../../feature/sites/failover/index.ts'
import type { Started } from '../../framework/feature.ts'
import { counter } from '../../framework/metrics.ts'
import { TrafficAttribution } from '../../framework/traffic-attribution.ts'
import { linkMetrics } from '../metrics/mesh.ts'
import { linkWarnings, namedLinks } from '../status/link-status.ts'
import { refusedAddress } from '../status/refused-address.ts'
import { damageWarnings } from '../status/stored-data.ts'
import { lacksSpace } from '../status/upkeep.ts'
import { logMissing, nodeCloned, nodeRolledBack } from '../status/warnings.ts'
import { createArbiters } from './arbiters.ts'

interface Needs extends MeshSources {
  /** Stops the node. The error says why, and what to do. */
  ended(error: Error): void
}

interface Gives {
  mesh: Mesh
  witnesses: Witnesses
  /** Which full peers are silent. The log's arbiter needs it before the store opens; the component `neighbours` probes for it. */
  neighbourWatch: NeighbourWatch
  attribution: TrafficAttribution
}

/** The stopped machine cannot say when it has been dealt with, so the warning ends by itself. */
const cloneWarningMs = 3600_000

/** Opens the transports to other nodes. No link is established before the store starts. */
export async function start(node: Needs): Promise<Started<Gives>> {
  const failed = (cause: Error) =>
    node.ended(new Error(`${cause.message}; correct the problem, then start the node again`, { cause }))
  const diskGuard = await DiskGuard.open({
    ...node,
    role: 'peer',
    halt: (reason) => mesh.state.store?.stop(reason),
    restart: () => node.ended(new RestartRequested()),
  })
  const neighbourWatch = new NeighbourWatch()
  const { witnesses, arbiterNamed } = createArbiters(node, neighbourWatch, (key) => mesh.nameOf(key))
  const mesh: Mesh = await openMesh({ ...node, diskGuard, arbiterNamed }, failed).catch((error) => {
    throw refusedAddress(error, '--mesh-listen')
  })
  const { links, consensus } = mesh
  const named = (roles = anyRole) => namedLinks(links.status(roles), (key) => mesh.nameOf(key))
  consensus.onCheck(() => mesh.state.store && diskGuard.check(mesh.state.store.durableRevision))
  const isOnlyVoter = (key: string): boolean => {
    const hasLog = consensus.participants.length > 0
    const voters = hasLog
      ? knownVoters(links.self, consensus.status.configuration, mesh.remembered)
      : mesh.remembered.voters
    return voters?.length === 1 && voters[0] === key
  }
  const diskWarnings = () =>
    diskGuard.findings.flatMap(({ node: key, kind, atMs }) => {
      const name = mesh.nameOf(key)
      if (name === undefined) return []
      if (kind === 'rolled-back') return [nodeRolledBack(name, isOnlyVoter(key))]
      return systemClock.monotonicMs() - atMs < cloneWarningMs ? [nodeCloned(name)] : []
    })
  return {
    gives: { mesh, witnesses, neighbourWatch, attribution: new TrafficAttribution() },
    stop: () => mesh.stop().finally(() => diskGuard.stop()),
    status: () => ({ clusterTime: new Date(consensus.clock.nowMs()).toISOString(), links: named() }),
    warnings: () => [
      ...linkWarnings(named(peersOnly)),
      ...(consensus.waitsForQuorum ? [logMissing()] : []),
      ...diskWarnings(),
      ...damageWarnings(consensus.damage.status, () => lacksSpace(node.directory.root)),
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
