/** The counters of the DNS thread, in memory that the main thread reads too. */
import type { Forwarder } from './forwarder.ts'
import type { ResolverCounters } from './resolver.ts'

export interface DnsCounters {
  dns: ResolverCounters
  forwarder: Forwarder['counters']
}

const resolverNames = ['udpQueries', 'tcpQueries', 'local', 'malformed', 'truncated'] as const
const forwarderNames = ['forwarded', 'cacheHits', 'timeouts', 'failures', 'overloads', 'loops'] as const
const rcodeCount = 16

export const createCounterBuffer = (): SharedArrayBuffer =>
  new SharedArrayBuffer(8 * (rcodeCount + resolverNames.length + forwarderNames.length))

/** Properties that read and write the buffer. Only the DNS thread may write. */
export function sharedCounters(buffer: SharedArrayBuffer): DnsCounters {
  const cells = new Float64Array(buffer)
  const named = <Name extends string>(names: readonly Name[], first: number): Record<Name, number> => {
    const counters = {} as Record<Name, number>
    for (const [index, name] of names.entries()) {
      const set = (value: number): void => {
        cells[first + index] = value
      }
      Object.defineProperty(counters, name, { enumerable: true, get: () => cells[first + index], set })
    }
    return counters
  }
  return {
    dns: Object.assign(named(resolverNames, rcodeCount), { byRcode: cells.subarray(0, rcodeCount) }),
    forwarder: named(forwarderNames, rcodeCount + resolverNames.length),
  }
}

/** A copy of the current values, without the response codes that never occurred. */
export function readCounters({ dns, forwarder }: DnsCounters): DnsCounters {
  const byRcode = Object.fromEntries(Object.entries(dns.byRcode).filter(([, count]) => count > 0))
  return { dns: { ...dns, byRcode }, forwarder: { ...forwarder } }
}
