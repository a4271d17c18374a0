/** The challenges and grants between the guards of a site. docs/internals/failover.md has the format. */
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto'
import { suspectAfterMs } from '../../../../control/object/failover-timing.ts'
import type { Fault } from '../../../../control/object/fencing.ts'

export interface Peers {
  self: string
  /** By node name. The keys are in hex: the first signs challenges, and all are accepted. */
  others: Record<string, { address: string; keys: string[] }>
}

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

const macOf = (key: string, body: Buffer): Buffer => createHmac('sha256', key).update(body).digest()

export class Exchange {
  readonly contacts: Contacts
  /** This server's fault. Grants carry it, so that it cannot be replayed. */
  fault: Fault | undefined
  /** See `YieldOrder.accepted`. */
  yielded: readonly string[] = []
  readonly #socket: GuardSocket
  #open: { nonce: Buffer; askedMs: number }[] = []

  constructor(
    public peers: Peers,
    openSocket: OpenSocket,
    private readonly nowMs: () => number,
  ) {
    this.contacts = { sinceMs: nowMs(), grantedMs: {}, answeredMs: {} }
    this.#socket = openSocket((datagram, address) => this.#receive(datagram, address))
  }

  challenge(): void {
    const nonce = randomBytes(nonceBytes)
    this.#open = [...this.#open, { nonce, askedMs: this.nowMs() }].slice(-maxOpenChallenges)
    for (const { address, keys } of Object.values(this.peers.others)) this.#send(challenge, nonce, keys[0]!, address)
  }

  close(): void {
    this.#socket.close()
  }

  #send(type: number, nonce: Buffer, key: string, address: string): void {
    const fault = type === grant && this.fault ? `\n${JSON.stringify(this.fault)}` : ''
    const body = Buffer.concat([Buffer.of(type), nonce, Buffer.from(this.peers.self + fault)])
    this.#socket.send(Buffer.concat([macOf(key, body), body]), address)
  }

  #receive(datagram: Buffer, address: string): void {
    const [name = '', fault] = datagram.toString('utf8', headerBytes).split('\n')
    if (!Object.hasOwn(this.peers.others, name)) return
    const [mac, body] = [datagram.subarray(0, macBytes), datagram.subarray(macBytes)]
    const key = this.peers.others[name]!.keys.find((one) => timingSafeEqual(mac, macOf(one, body)))
    if (key === undefined) return
    const nonce = body.subarray(1, 1 + nonceBytes)
    const { grantedMs, answeredMs } = this.contacts
    if (body[0] === challenge) {
      if (this.yielded.includes(name) && reportedFault(this.contacts, name, this.nowMs())) return
      grantedMs[name] = this.nowMs()
      this.#send(grant, nonce, key, address)
    } else if (body[0] === grant) {
      const asked = this.#open.find((one) => one.nonce.equals(nonce))
      if (asked) answeredMs[name] = Math.max(asked.askedMs, answeredMs[name] ?? 0)
      if (asked && fault)
        this.contacts.faults = { ...this.contacts.faults, [name]: { fault: JSON.parse(fault), askedMs: asked.askedMs } }
    }
  }
}
