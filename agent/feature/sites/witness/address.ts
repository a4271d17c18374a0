import { formatWitness, parseWitness } from '../../../../api/object/site-kind.ts'
import { defaultWitnessPort } from '../../../../mesh/pair/witness-protocol.ts'
import { type Endpoint, parseEndpoint } from '../../../../mesh/swarm/endpoint.ts'
import type { ProbeRequest } from './peer-rpc.ts'

/** Parses `HOST[:PORT]`. An IPv6 address gets its canonical form, so that it can be compared with a server's own. */
export function parseHostAndPort(text: string): Endpoint | undefined {
  try {
    const { host, port } = parseEndpoint(text, defaultWitnessPort)
    if (!host.includes(':')) return { host, port }
    const canonical = new URL(`udp://[${host}]`).hostname.slice(1, -1)
    // An IPv4 address in IPv6 notation would escape that comparison.
    return canonical.startsWith('::ffff:') ? undefined : { host: canonical, port }
  } catch {
    // The callers say what they expect.
    return undefined
  }
}

/** Parses `[KEY@]HOST[:PORT]`. Undefined unless a Site can store it. */
export function parseWitnessAddress(text: string): ProbeRequest | undefined {
  const at = text.indexOf('@')
  const key = at < 0 ? undefined : text.slice(0, at)
  const endpoint = parseHostAndPort(text.slice(at + 1))
  return endpoint && parseWitness(formatWitness({ ...endpoint, key: key ?? '0'.repeat(64) })) && { ...endpoint, key }
}
