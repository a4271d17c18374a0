import NoiseSecretStream, { type NoiseKeyPair } from '@hyperswarm/secret-stream'
import { FairSlots } from '../../../../../mesh/concurrency/fair-slots.ts'
import { closeQuietly } from '../../../../../mesh/link/first-to-open.ts'
import { relayConsent } from '../protocol/relay.ts'

const maxPending = 64
const maxPendingOfProfile = 8
const maxHandshakeBytes = 4096
const timeoutMs = 10_000

/** The node's end of the relay: a client's own Noise handshake, inside the connection of a rendezvous. */
export class RelayedHandshakes {
  readonly #pending = new FairSlots<NoiseSecretStream>(maxPending, maxPendingOfProfile, () => true)

  constructor(private readonly keyPair: NoiseKeyPair) {}

  /** Resolves with the end-to-end stream if the client has the key of this profile. Otherwise it closes `outer`. */
  async accept(outer: NoiseSecretStream, profileKey: string): Promise<NoiseSecretStream | undefined> {
    if (outer.destroying || !this.#pending.makeRoom(profileKey, closeQuietly)) return void closeQuietly(outer)
    outer.write(relayConsent)
    const inner = new NoiseSecretStream(false, outer, { pattern: 'IK', keyPair: this.keyPair })
    this.#pending.add(profileKey, inner)
    const timer = setTimeout(() => inner.destroy(), timeoutMs).unref()
    outer.on('data', () => this.#pending.has(inner) && outer.rawBytesRead > maxHandshakeBytes && inner.destroy())
    // A failure makes `opened` false.
    const isOpen = await inner.on('error', () => {}).opened
    clearTimeout(timer)
    this.#pending.delete(inner)
    return isOpen && inner.remotePublicKey.toString('hex') === profileKey ? inner : void inner.destroy()
  }
}
