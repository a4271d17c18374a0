import type { DatagramPath } from '../../../mesh/link/datagram-path.ts'
import { addressOf, familyOf, formatAddress } from '../address/address.ts'
import { Candidates, innerIndex } from './candidates.ts'
import { Encryptor, type SessionSecret } from './encryption.ts'
import { minPathBytes, outerHeaderBytes, safeDatagramBytes, tunnelMtu } from './packet-sizes.ts'
import { encodePing } from './ping.ts'
import { deadRounds, ProbeSchedule } from './probe-schedule.ts'
import {
  type Candidate,
  candidateOffset,
  candidateWords,
  type Endpoint,
  epochOf,
  isSameSecret,
  lanes,
  maxCandidates,
  peerOffset,
  peerWords,
  type SocketEndpoint,
  trafficBits,
  wordsPerCandidate,
} from './shared.ts'

/** Ping results for one of a peer's endpoints. */
export interface PathMetrics extends Endpoint {
  roundTripMs: number
  /** It answered when it was last tested. */
  isAlive: boolean
  /** This node's socket as the peer sees it there. */
  observed: Endpoint | undefined
  /** The largest packet that the tunnel carries there, if known. Only for the path that packets take. */
  mtu: number | undefined
  pings: number
  pongs: number
}

/** How a peer is reached. */
export interface PeerMetrics {
  /** The endpoints that have ever answered, in no order. */
  paths: PathMetrics[]
  /** Ping results for the selected transport, whichever it is. */
  inner: PathMetrics | undefined
  /** The path that packets take, if it has ever answered. */
  current: PathMetrics | undefined
}

/** Encrypts and sends one ping. `isInner` is set if it goes to the peer's overlay address. */
export type SendPing = (encryptor: Encryptor, plain: Buffer, to: SocketEndpoint, isInner: boolean) => void

/** After this many rounds without a reply, the link is asked to test its path. */
const doubtRounds = 2

/** Pings one peer's endpoints from the main thread, and keeps the results. It has no timer: the caller runs rounds. */
export class PeerProber {
  readonly slot: number
  readonly candidates = new Candidates()
  readonly schedule = new ProbeSchedule()
  /** When a round last found a reply from the peer, in monotonic time. */
  heardMs = Number.NEGATIVE_INFINITY
  readonly #memory: Int32Array
  readonly #send: SendPing
  readonly #pings = new Array<number>(maxCandidates).fill(0)
  #keys: SessionSecret | undefined
  #encryptor: Encryptor | undefined
  #linkPath: DatagramPath | undefined
  /** The number of replies at the last change of keys. */
  #repliesAtRekey = 0

  constructor(memory: Int32Array, slot: number, send: SendPing) {
    this.slot = slot
    this.#memory = memory
    this.#send = send
  }

  get isSizeKnown(): boolean {
    return this.#pathBytes !== undefined
  }

  /** The link's path, if packets take it. */
  get #usedLinkPath(): DatagramPath | undefined {
    const { list, current } = this.candidates
    return current !== undefined && list[current]!.fd !== undefined ? this.#linkPath : undefined
  }

  /** Only the link measures the MTU. */
  get #pathBytes(): number | undefined {
    const path = this.#usedLinkPath
    const bytes = path === undefined ? minPathBytes : path.mtuBytes()
    return bytes && Math.max(bytes, minPathBytes)
  }

  /** The peer does not reply over the selected transport. A firewall that drops only these pings does not count. */
  get isSilent(): boolean {
    const { paths } = this.schedule
    const hasEverAnswered = this.#word(innerIndex, candidateWords.pongs) > 0
    return paths[innerIndex]!.misses >= deadRounds && (hasEverAnswered || !paths.some(({ isAlive }) => isAlive))
  }

  /** `linkPath` is the path of the endpoint that has a descriptor. */
  configure(
    keys: SessionSecret | undefined,
    endpoints: SocketEndpoint[],
    inner?: Endpoint,
    linkPath?: DatagramPath,
  ): void {
    this.#linkPath = linkPath
    if (keys !== undefined && !isSameSecret(keys, this.#keys)) {
      Atomics.store(this.#memory, peerOffset(this.slot) + peerWords.epoch, 0)
      this.#encryptor = new Encryptor(keys, lanes.main)
      this.#keys = keys
    }
    for (const index of this.candidates.set(endpoints, inner)) this.#forget(index)
    this.#choose()
  }

  /** The peer's datagrams come from this endpoint. Returns true if it is new. */
  found(endpoint: Endpoint): boolean {
    const index = this.candidates.find(endpoint)
    if (index !== undefined) this.#forget(index)
    return index !== undefined
  }

  /** Forgets which paths are alive, because NATs may have closed them while the peer was idle. */
  restart(): void {
    for (let index = 0; index < maxCandidates; index++) {
      this.schedule.forget(index)
      this.#take(index, candidateWords.answered)
    }
  }

  /** Advances to the next key only if the peer was heard, because a receiver can skip only a few epochs. */
  rekey(): void {
    const { paths, inner } = this.metrics()
    const replies = paths.reduce((sum, { pongs }) => sum + pongs, inner?.pongs ?? 0)
    if (replies !== this.#repliesAtRekey) Atomics.add(this.#memory, peerOffset(this.slot) + peerWords.epoch, 1)
    this.#repliesAtRekey = replies
  }

  /** Runs one round of probing. Returns the `trafficBits` that the tunnel has seen. `moreTraffic` has those it cannot see. */
  round(elapsedMs: number, moreTraffic = 0): number {
    const traffic = Atomics.exchange(this.#memory, peerOffset(this.slot) + peerWords.traffic, 0)
    const { list, current } = this.candidates
    const answered = new Map<number, boolean>()
    for (const [index, candidate] of list.entries())
      if (candidate !== undefined) answered.set(index, this.#take(index, candidateWords.answered) !== 0)
    if ([...answered.values()].includes(true)) this.heardMs = performance.now()
    const due = this.schedule.round({ answered, current, traffic: traffic | moreTraffic, elapsedMs })
    for (const index of due) {
      this.#ping(index, list[index]!)
      this.#pings[index]!++
    }
    this.#choose()
    this.#reportSizes((traffic & trafficBits.sentLarge) !== 0)
    const { isAlive, misses } = this.schedule.paths[innerIndex]!
    if (isAlive && misses === doubtRounds) this.#usedLinkPath?.doubt()
    return traffic
  }

  metrics(): PeerMetrics {
    const { list, current } = this.candidates
    const all = list.map((candidate, index) => candidate && this.#pathMetrics(index, candidate))
    const paths = all.filter((path, index): path is PathMetrics => path !== undefined && index !== innerIndex)
    return { paths, inner: all[innerIndex], current: current === undefined ? undefined : all[current] }
  }

  #reportSizes(isLarge: boolean): void {
    const take = (word: number) => Atomics.exchange(this.#memory, peerOffset(this.slot) + word, 0)
    const [sent, delivered] = [take(peerWords.sentBytes), take(peerWords.deliveredBytes)]
    const path = this.#usedLinkPath
    if (path === undefined) return
    const headerBytes = outerHeaderBytes[familyOf(addressOf(path.host))]
    if (isLarge) path.sentLarge(sent > safeDatagramBytes ? sent + headerBytes : undefined)
    if (delivered > 0) path.delivered(delivered + headerBytes)
  }

  #choose(): void {
    this.candidates.choose((index) => this.schedule.paths[index]!.isAlive)
  }

  #ping(index: number, candidate: Candidate): void {
    if (this.#encryptor === undefined) return
    this.#encryptor.advance(epochOf(this.#memory, this.slot))
    this.#send(this.#encryptor, encodePing(index, candidate.generation), candidate, index === innerIndex)
  }

  #pathMetrics(index: number, { address, port }: Endpoint): PathMetrics | undefined {
    const value = (word: number) => this.#word(index, word)
    if (value(candidateWords.pongs) === 0) return undefined
    const heartbeats = (word: number) =>
      index === innerIndex ? Atomics.load(this.#memory, peerOffset(this.slot) + word) : 0
    const observed = Buffer.alloc(4)
    observed.writeInt32BE(value(candidateWords.observedAddress))
    const pathBytes = index === this.candidates.current ? this.#pathBytes : undefined
    return {
      address,
      port,
      roundTripMs: value(candidateWords.roundTripMicros) / 1000,
      isAlive: this.schedule.paths[index]!.isAlive,
      observed: observed.some((byte) => byte !== 0)
        ? { address: formatAddress(observed), port: value(candidateWords.observedPort) }
        : undefined,
      mtu: pathBytes && tunnelMtu(pathBytes, familyOf(addressOf(address))),
      pings: this.#pings[index]! + heartbeats(peerWords.heartbeatsSent),
      pongs: value(candidateWords.pongs) + heartbeats(peerWords.heartbeatsReceived),
    }
  }

  #word(index: number, word: number): number {
    return Atomics.load(this.#memory, candidateOffset(this.slot, index) + word)
  }

  #take(index: number, word: number): number {
    return Atomics.exchange(this.#memory, candidateOffset(this.slot, index) + word, 0)
  }

  /** Clears the results of the candidate that had this index before. */
  #forget(index: number): void {
    const place = candidateOffset(this.slot, index)
    this.#memory.fill(0, place, place + wordsPerCandidate)
    this.#pings[index] = 0
    this.schedule.forget(index)
  }
}
