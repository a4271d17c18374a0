import { timingSafeEqual } from 'node:crypto'
import type NoiseSecretStream from '@hyperswarm/secret-stream'
import type { Clock } from '../../../../../mesh/clock/clock.ts'
import type { PeerKey } from '../../../../../mesh/link/links.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import type { GuestService } from '../../../../../mesh/node/index.ts'
import { isGlobal } from '../../../../../mesh/swarm/endpoint.ts'
import type { HeldShares } from '../state/held-shares.ts'
import { type ShareResponse, trialProof, unknownAddress } from './cluster-client.ts'

/** How long a refused request is shown, and how long its approval lasts. */
const rememberMs = 600_000
const connectionMs = 20_000
/** For one node. Further connections and messages are refused, and the oldest address is forgotten. */
const [maxConnections, maxMessages, maxAddresses] = [8, 30, 4]

interface Refusal {
  address: string
  untilMs: number
  isApproved?: boolean
}

/** Gives a locked member its share if it asks from its usual public address, or after an approval. */
export class ClusterHolder implements GuestService {
  readonly #refusals = new Map<PeerKey, Refusal[]>()
  readonly #connections = new Set<NoiseSecretStream>()

  /** @param nameOf undefined for a node that is not a member */
  constructor(
    private readonly shares: HeldShares,
    private readonly nameOf: (owner: PeerKey) => string | undefined,
    private readonly clock: Pick<Clock, 'monotonicMs'>,
    private readonly log: Logger,
  ) {}

  isAllowed(bootKey: Buffer): boolean {
    const held = this.shares.byBootKey(bootKey)
    return held !== undefined && this.nameOf(held.owner) !== undefined
  }

  accept(stream: NoiseSecretStream, host: () => string | undefined): void {
    const others = [...this.#connections].filter((other) => other.remotePublicKey.equals(stream.remotePublicKey))
    const timer = setTimeout(() => stream.destroy(), others.length < maxConnections ? connectionMs : 0).unref()
    this.#connections.add(stream)
    stream.on('error', () => {})
    stream.on('close', () => {
      clearTimeout(timer)
      this.#connections.delete(stream)
    })
    let messages = 0
    stream.on('data', (request) => {
      if (++messages > maxMessages) return stream.destroy()
      this.respond(stream, request as Buffer, host()).then(
        (response) => stream.write(Buffer.from(JSON.stringify(response))),
        (error) => stream.destroy(error),
      )
    })
  }

  async respond(
    stream: Pick<NoiseSecretStream, 'remotePublicKey' | 'handshakeHash'>,
    request: Buffer,
    host: string | undefined,
  ): Promise<ShareResponse> {
    const address = publicAddress(host)
    if (!this.isAllowed(stream.remotePublicKey)) return { address }
    const { owner, share, usualAddress } = this.shares.byBootKey(stream.remotePublicKey)!
    const proof = trialProof(Buffer.from(share, 'hex'), stream)
    const fields = { node: this.nameOf(owner)!, address }
    const refusal = this.#refusalsOf(owner).find((one) => one.address === address)
    if (request.length === proof.length && timingSafeEqual(request, proof)) {
      if (address === unknownAddress) return { address }
      await this.shares.change(owner, (held) => held && { ...held, usualAddress: address })
      this.#refusals.delete(owner)
      return { address, share }
    }
    if (address === usualAddress || refusal?.isApproved) {
      this.log.info('a locked node was given its share', fields)
      return { address, share }
    }
    if (refusal === undefined) this.log.warn('a locked node asks for its share from an unusual address', fields)
    const others = this.#refusalsOf(owner).filter((one) => one !== refusal)
    const untilMs = this.clock.monotonicMs() + rememberMs
    this.#refusals.set(owner, [...others, { address, untilMs }].slice(-maxAddresses))
    return { address }
  }

  /** The requests that wait for an approval. */
  get waiting(): { node: string; address: string }[] {
    return [...this.#refusals.keys()].flatMap((owner) => {
      const [node, refusals] = [this.nameOf(owner), this.#refusalsOf(owner)]
      if (node === undefined || refusals.length === 0 || refusals.some(({ isApproved }) => isApproved)) return []
      const { address } = refusals.findLast((one) => one.address !== unknownAddress) ?? refusals[0]!
      return [{ node, address }]
    })
  }

  /** Returns false if the node has not asked from this address. */
  approve(owner: PeerKey, address: string): boolean {
    const refusal = this.#refusalsOf(owner).find((one) => one.address === address)
    if (refusal) Object.assign(refusal, { isApproved: true, untilMs: this.clock.monotonicMs() + rememberMs })
    return refusal !== undefined
  }

  #refusalsOf(owner: PeerKey): Refusal[] {
    return (this.#refusals.get(owner) ?? []).filter(({ untilMs }) => untilMs > this.clock.monotonicMs())
  }
}

/** Behind a proxy all requests have the same private address, so such an address proves nothing. */
function publicAddress(host = ''): string {
  return isGlobal(host) ? host : unknownAddress
}
