/** What client.py records, and each client's connections and outages. Times are those of `Date.now()`. Pure. */

export interface ClientRecord {
  /** `outside`, or the node of the client's pod. */
  place: string
  group: string
  number: number
  /**
   * `start`: the client begins again, and is down until it is served. `down`: a message is 2 s late, or a connection was refused; the time
   * is when the message was due. `failed`: a client that connects anew had no response to one attempt.
   * `lost`: on a new connection, the database lacks the row that it had acknowledged last.
   */
  event: 'start' | 'open' | 'end' | 'down' | 'up' | 'failed' | 'lost'
  atMs: number
  /** With `open`: the server's greeting, `POD@NODE`. */
  peer?: string
  /** With `failed`: the time between two attempts. */
  forMs?: number
  /** With `failed`. */
  error?: string
}

export interface Connection {
  peer: string
  openedMs: number
  endedMs?: number
}

export interface Outage {
  fromMs: number
  /** Absent while it lasts. */
  toMs?: number
  error?: string
}

/** One client since its last start. */
export interface ClientHistory extends Pick<ClientRecord, 'place' | 'group'> {
  startedMs: number
  connections: Connection[]
  /** The first one is the wait for the first response. */
  outages: Outage[]
  hasLostWrite?: boolean
}

/** The records of each client must be in the order in which it wrote them. */
export function historiesOf(records: readonly ClientRecord[]): ClientHistory[] {
  const histories = new Map<string, ClientHistory>()
  for (const { place, group, number, event, atMs, peer, forMs, error } of records) {
    const key = `${place} ${group} ${number}`
    if (event === 'start') histories.set(key, { place, group, startedMs: atMs, connections: [], outages: [] })
    const history = histories.get(key)
    if (history === undefined) continue
    const { connections, outages } = history
    if (event === 'open') connections.push({ peer: peer!, openedMs: atMs })
    if (event === 'end') connections.at(-1)!.endedMs = atMs
    if (event === 'start' || event === 'down') outages.push({ fromMs: atMs })
    if (event === 'lost') history.hasLostWrite = true
    if (event === 'up') outages.at(-1)!.toMs = atMs
    if (event === 'failed') outages.push({ fromMs: atMs, toMs: atMs + forMs!, error })
  }
  return [...histories.values()]
}

export const isDown = ({ outages }: ClientHistory): boolean => outages.at(-1)!.toMs === undefined

export const nodeOfPeer = (peer: string): string => peer.split('@')[1]!
