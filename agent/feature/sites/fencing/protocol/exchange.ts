/** The challenges and grants between the guards of a site. docs/internals/failover.md has the format. */
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto'
import { challengeEveryMs, suspectAfterMs } from '../../../../control/object/failover-timing.ts'
import type { Fault } from '../../../../control/object/fencing.ts'
import type { Hosts } from './lease.ts'

export interface Peers {
  self: string
  /** By node name. The keys are in hex: the first signs challenges, and all are accepted. */
  others: Record<string, { address: string; keys: string[] }>
  /** This server has no vote in a large site. Its guard is quiet while the agent is in touch with the site log. */
  mayBeQuiet?: true | undefined
}

/** In a smaller site, a quiet guard would challenge all others anyway: three voters, and one in turn. */
export const isLargeSite = (others: Peers['others'] | Hosts): boolean => Object.keys(others).length > 4

/** A working peer has answered a challenge within this time. */
export const answeredWithinMs = (peers: Peers | undefined): number =>
  suspectAfterMs + (peers?.mayBeQuiet ? Object.keys(peers.others).length * challengeEveryMs : 0)

/** What a guard has exchanged with each peer. All times are milliseconds since the host booted. */
export interface Contacts {
  /** An earlier guard may have granted anything before this time. */
  sinceMs: number
  /** This guard's last grant. */
  grantedMs: Record<string, number>
  /** When the last challenge that the peer has answered was sent. */
  answeredMs: Record<string, number>
  /** The peer's last fault, and when the challenge that it answered with it was sent. */
  faults?: Record<string, { fault: Fault; askedMs: number }>
  /** When this guard was last quiet or frozen in a large site. Until then, working peers had no reason to challenge it. */
  quietMs?: number
}

/** The fault that the peer has now. */
export function reportedFault(contacts: Contacts | undefined, peer: string, nowMs: number): Fault | undefined {
  const reported = contacts?.faults?.[peer]
  return reported && nowMs - reported.askedMs < suspectAfterMs ? reported.fault : undefined
}

/** A datagram may be lost without an error. */
export interface GuardSocket {
  send(datagram: Buffer, address: string): void
  close(): void
}

export type OpenSocket = (receive: (datagram: Buffer, address: string) => void) => GuardSocket

const [challenge, grant] = [1, 2]
const [macBytes, nonceBytes] = [32, 16]
const headerBytes = macBytes + 1 + nonceBytes
/** A grant for an older challenge is ignored. */
const maxOpenChallenges = 8
/** Ends the challenges of a quiet guard. */
const quietMark = 'quiet'

const macOf = (key: string, body: Buffer): Buffer => createHmac('sha256', key).update(body).digest()

export class Exchange {
  readonly contacts: Contacts
  /** This server's fault. Grants carry it, so that it cannot be replayed. */
  fault: Fault | undefined
  /** See `YieldOrder.accepted`. */
  yielded: readonly string[] = []
  readonly #socket: GuardSocket
  #open: { nonce: Buffer; askedMs: number }[] = []
  /** By peer: its last challenge without the mark. */
  readonly #loudMs = new Map<string, number>()
  #turn = 0

  constructor(
    public peers: Peers,
    openSocket: OpenSocket,
    private readonly nowMs: () => number,
  ) {
    this.contacts = { sinceMs: nowMs(), grantedMs: {}, answeredMs: {} }
    this.#socket = openSocket((datagram, address) => this.#receive(datagram, address))
  }

  /**
   * A quiet guard challenges only the peers that are not quiet, because those fence a server that they do not hear. It also
   * challenges one peer in turn, which tests every path and keeps stateful firewalls open.
   */
  challenge(isQuiet = false): void {
    const [nonce, askedMs] = [randomBytes(nonceBytes), this.nowMs()]
    this.#open = [...this.#open, { nonce, askedMs }].slice(-maxOpenChallenges)
    if (isQuiet) this.contacts.quietMs = askedMs
    const others = Object.entries(this.peers.others)
    this.#turn = (this.#turn + 1) % others.length || 0
    for (const [index, [name, { address, keys }]] of others.entries()) {
      const isLoud = askedMs - (this.#loudMs.get(name) ?? -Infinity) < suspectAfterMs
      if (!isQuiet || isLoud || index === this.#turn)
        this.#send(challenge, nonce, keys[0]!, address, isQuiet ? quietMark : undefined)
    }
  }

  /** Call it in place of `challenge` while the pods are frozen. */
  pause(): void {
    if (isLargeSite(this.peers.others)) this.contacts.quietMs = this.nowMs()
  }

  close(): void {
    this.#socket.close()
  }

  #send(type: number, nonce: Buffer, key: string, address: string, line: string | undefined): void {
    const body = Buffer.concat([Buffer.of(type), nonce, Buffer.from(this.peers.self + (line ? `\n${line}` : ''))])
    this.#socket.send(Buffer.concat([macOf(key, body), body]), address)
  }

  #receive(datagram: Buffer, address: string): void {
    const [name = '', line] = datagram.toString('utf8', headerBytes).split('\n')
    if (!Object.hasOwn(this.peers.others, name)) return
    const [mac, body] = [datagram.subarray(0, macBytes), datagram.subarray(macBytes)]
    const key = this.peers.others[name]!.keys.find((one) => timingSafeEqual(mac, macOf(one, body)))
    if (key === undefined) return
    const nonce = body.subarray(1, 1 + nonceBytes)
    const { grantedMs, answeredMs } = this.contacts
    if (body[0] === challenge) {
      if (line !== quietMark) this.#loudMs.set(name, this.nowMs())
      if (this.yielded.includes(name) && reportedFault(this.contacts, name, this.nowMs())) return
      grantedMs[name] = this.nowMs()
      this.#send(grant, nonce, key, address, this.fault && JSON.stringify(this.fault))
    } else if (body[0] === grant) {
      const asked = this.#open.find((one) => one.nonce.equals(nonce))
      if (asked) answeredMs[name] = Math.max(asked.askedMs, answeredMs[name] ?? 0)
      if (asked && line)
        this.contacts.faults = { ...this.contacts.faults, [name]: { fault: JSON.parse(line), askedMs: asked.askedMs } }
    }
  }
}
