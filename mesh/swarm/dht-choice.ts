/** Which DHT beside the cluster's own public hosts: Holepunch's, none, or one with bootstrap nodes at `HOST:PORT`. */
export type Dht = 'public' | 'none' | { hosts: readonly string[] }

/** A token has room for this many. */
const maxHosts = 6
const hostPattern = /^[^\s/]{1,249}:(\d{1,5})$/

/** What `--dht` says; undefined when it is not given. Throws with one sentence when it makes no sense. */
export function parseDht(text: string | undefined): Dht | undefined {
  if (text === undefined) return undefined
  if (text === 'public' || text === 'none') return text
  const hosts = [...new Set(text.split(',').map((host) => host.trim()))]
  const ports = hosts.map((host) => Number(hostPattern.exec(host)?.[1]))
  if (!ports.every((port) => port >= 1 && port <= 65_535))
    throw new Error(`--dht '${text}' is neither public, none nor HOST:PORT; separate several hosts with commas`)
  if (hosts.length > maxHosts) throw new Error(`--dht names ${hosts.length} hosts: give at most ${maxHosts}`)
  return { hosts }
}

/** The inverse of `parseDht`. */
export function formatDht(dht: Dht): string {
  return typeof dht === 'string' ? dht : dht.hosts.join(',')
}

/** A DHT as records and messages name it. */
export interface DhtUse {
  usesPublicDht?: boolean
  /** `host:port` of the bootstrap nodes of a private DHT. */
  dhtHosts?: readonly string[]
}

export function dhtOf({ usesPublicDht, dhtHosts }: DhtUse): Dht {
  if (dhtHosts !== undefined) return { hosts: dhtHosts }
  return usesPublicDht ? 'public' : 'none'
}

interface DhtFacts {
  /** What was asked for, if anything. */
  asked: Dht | undefined
  /** This node is reachable by everybody. */
  isPublic: boolean
  /** `host:port` of public members and rendezvous that are known: configured, in the token, in the membership, remembered. */
  meetingPoints: readonly string[]
}

/** Which DHT to use, and the line that says so at start. */
export function chooseDht({ asked, isPublic, meetingPoints }: DhtFacts): { dht: Dht; line: string } {
  if (asked === 'none') {
    if (isPublic)
      return { dht: 'none', line: 'peers discover each other through this node, which is public, and no other DHT' }
    if (meetingPoints.length > 0)
      return { dht: 'none', line: `peers discover each other through ${named(meetingPoints)}` }
    return {
      dht: 'none',
      line: 'peers discover each other on the local network and at known addresses only (--dht none)',
    }
  }
  if (asked === 'public') {
    return { dht: 'public', line: "peers discover each other through Holepunch's public DHT too (--dht public)" }
  }
  if (asked !== undefined)
    return { dht: asked, line: `peers discover each other through the DHT at ${named(asked.hosts)}` }
  if (isPublic) return { dht: 'none', line: 'peers discover each other through this node, which is public' }
  if (meetingPoints.length > 0)
    return { dht: 'none', line: `peers discover each other through ${named(meetingPoints)}` }
  const line =
    "no member is publicly reachable: peers on different networks discover each other through Holepunch's public DHT (disable with --dht none)"
  return { dht: 'public', line }
}

function named(endpoints: readonly string[]): string {
  const shown = endpoints.slice(0, 3).join(', ')
  return endpoints.length > 3 ? `${shown} and ${endpoints.length - 3} more` : shown
}
