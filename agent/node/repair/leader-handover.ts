import type { LocalApi } from '../../../api/local/local-api.ts'
import { nodes } from '../../../api/schema/generated/resources.ts'
import type { Node } from '../../../api/schema/generated/types/core-v1.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import type { Mesh } from '../../../mesh/node/index.ts'
import type { RunningNode, Started } from '../../framework/feature.ts'
import { Reconciler } from '../../framework/reconciler.ts'

interface Needs {
  mesh: Mesh
  localApi: LocalApi
  running: RunningNode
  log: Logger
}

/** Long enough for a brief failure to pass, and for the other voters to report theirs. */
const checkMs = 15_000

/** A leader with a failed feature would leave that feature's work undone for the whole cluster, so it hands over to a healthy voter. */
export async function start({ mesh, localApi, running, log }: Needs): Promise<Started> {
  const { consensus, links } = mesh
  const hasFailure = () => running.inactive.some(({ state }) => state === 'failed')
  const isHealthy = (key: string): boolean => {
    const node = localApi.registry.view().get(nodes, '', mesh.nameOf(key) ?? '')?.object as Node | undefined
    const statusOf = (wanted: string) => node?.status?.conditions?.find(({ type }) => type === wanted)?.status
    const isLinked = links.status().some(({ peer, state }) => peer === key && state === 'connected')
    return isLinked && statusOf('Ready') === 'True' && statusOf('HealthCheckFailing') === 'False'
  }
  const reconciler = new Reconciler({
    reconcile() {
      if (!hasFailure()) return undefined
      const { role, configuration } = consensus.status
      const successor = role === 'leader' && configuration.voters.find(isHealthy)
      if (successor && consensus.log.transferLeadership(successor) === undefined)
        log.info('handing leadership over, because a feature has failed here', { to: mesh.nameOf(successor) })
      return checkMs
    },
    failed: ({ message }) => log.warn('leadership was not handed over; trying again', { error: message }),
    retry: checkMs,
  })
  const unsubscribe = running.onChange(() => hasFailure() && reconciler.wakeAfter(checkMs))
  return { runnables: [{ runsOn: 'every-node', reconciler }], stop: async () => unsubscribe() }
}
