import { systemClock } from '../../clock/clock.ts'
import { silentLogger } from '../../logger/logger.ts'
import { MemberLog } from '../member-log.ts'
import type { MemberLogOptions } from '../member-log-options.ts'
import type { MemoryNetwork } from './memory-transport.ts'

export const voterIds = ['1', '2', '3']

export const secretOf = (id: string) => new Uint8Array(32).fill(Number(id))

/** One of three voters over a network in memory. Who lags has nobody to fetch from. */
export function openVoter(
  network: MemoryNetwork,
  id: string,
  directory: string,
  more: Partial<MemberLogOptions> = {},
): Promise<MemberLog> {
  return MemberLog.open({
    id,
    voters: voterIds,
    cluster: 'k',
    generation: 1,
    tickMs: 10,
    clock: systemClock,
    logger: silentLogger,
    random: Math.random,
    seed: new Uint8Array(32).fill(7),
    secret: secretOf(id),
    directory,
    transport: network.transport(id),
    openReplication: () => Promise.reject(new Error('nobody lags here')),
    ...more,
  })
}
