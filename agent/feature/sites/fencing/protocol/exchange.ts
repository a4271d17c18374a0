/** The challenges and grants between the guards of a site. DESIGN.md has the format. */
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto'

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
    const body = Buffer.concat([Buffer.of(type), nonce, Buffer.from(this.peers.self)])
    this.#socket.send(Buffer.concat([macOf(key, body), body]), address)
  }

  #receive(datagram: Buffer, address: string): void {
    const name = datagram.toString('latin1', headerBytes)
    if (!Object.hasOwn(this.peers.others, name)) return
    const [mac, body] = [datagram.subarray(0, macBytes), datagram.subarray(macBytes)]
    const key = this.peers.others[name]!.keys.find((one) => timingSafeEqual(mac, macOf(one, body)))
    if (key === undefined) return
    const nonce = body.subarray(1, 1 + nonceBytes)
    const { grantedMs, answeredMs } = this.contacts
    if (body[0] === challenge) {
      grantedMs[name] = this.nowMs()
      this.#send(grant, nonce, key, address)
    } else if (body[0] === grant) {
      const asked = this.#open.find((one) => one.nonce.equals(nonce))
      if (asked) answeredMs[name] = Math.max(asked.askedMs, answeredMs[name] ?? 0)
    }
  }
}
