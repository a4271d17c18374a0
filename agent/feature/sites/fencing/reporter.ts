import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { NeighbourMonitor } from '../failover/index.ts'
import type { GrantEvidence } from './protocol/contract.ts'
import { Fencer } from './protocol/fencer.ts'
import { type FencingLog, isSoleVoter } from './protocol/records.ts'

type Report = (
  current: FencingLog,
  neighbours: Pick<NeighbourMonitor, 'endBootWait' | 'silenceOf'>,
  grants: GrantEvidence | undefined,
) => Promise<boolean>

/** The returned function records the fences of silent neighbours, and tells whether it has changed any. */
export function fenceReporter(nodeName: string, forkAtStart: number | undefined, log: Logger): Report {
  const fencer = new Fencer(nodeName)
  let lastFork = forkAtStart
  return async ({ own, client }, neighbours, grants) => {
    const { status } = own
    // Whoever takes over has declared that the other servers are off, and not still booting.
    if (status.fork > (lastFork ?? status.fork) && isSoleVoter(status, nodeName)) neighbours.endBootWait()
    lastFork = status.fork
    const changes = fencer.changes(own, (name) => neighbours.silenceOf(name), performance.now(), grants)
    if (changes.length === 0) return false
    await client.commit(changes)
    log.info('fencing a silent server', { changes: JSON.stringify(changes) })
    return true
  }
}
