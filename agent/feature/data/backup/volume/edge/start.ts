import { existsSync } from 'node:fs'
import type { Clock } from '../../../../../../mesh/clock/clock.ts'
import type { Tunnels } from '../../../../../../mesh/tunnel/tunnels.ts'
import type { Started } from '../../../../../framework/feature.ts'
import type { TrafficAttribution } from '../../../../../framework/traffic-attribution.ts'
import { type DiskNeeds, diskContext, isOwnFolder, wasInterrupted } from '../disk/context.ts'
import { lazy } from '../job/lazy.ts'
import { progressCall } from '../job/peer-rpc.ts'
import { edgeJob, hasFolderCall } from './peer-rpc.ts'

interface Needs extends DiskNeeds {
  mesh: { tunnels: Tunnels; clock: Clock }
  attribution: TrafficAttribution
}

/** On an edge node: serves the full peers that back up and restore its volumes. It has no timer and no setting. */
export async function start(node: Needs): Promise<Started> {
  const stopping = new AbortController()
  const context = diskContext(node, node.mesh.clock, stopping.signal)
  const tunnels = node.attribution.tunnels(node.mesh.tunnels, 'backups')
  const work = lazy(async () => (await import('./jobs.ts')).EdgeJobs.open(context, tunnels))
  if (wasInterrupted(context))
    work.open().catch(({ message }) => context.log.warn('an interrupted backup was not cleaned up', { error: message }))
  hasFolderCall.serve(tunnels, async (folder) => isOwnFolder(context, folder) && existsSync(folder.path))
  progressCall.serve(tunnels, async () => work.loaded?.jobs.progress ?? [])
  edgeJob.serve(tunnels, async function* (...request) {
    yield* (await work.open()).run(...request)
  })
  return {
    async stop() {
      stopping.abort(new Error('the agent was stopped'))
      await work.loaded?.jobs.stopped()
    },
  }
}
