import type { Dht } from './dht-choice.ts'
import { chooseDht } from './dht-choice.ts'
import { hostOf, isGlobal } from './endpoint.ts'

/** A renewed lease or a redialled line takes an address away briefly. That must not announce the node to strangers. */
const settleMs = 60_000

/** Endpoints are `host:port`. */
export interface Surroundings {
  hostAddresses: readonly string[]
  /** Rendezvous servers and public members that the node knows of. They may include the node itself. */
  known: readonly string[]
  answering: readonly string[]
  /** A join token is valid. It may name no rendezvous, and its holder then searches only the public DHT. */
  hasToken?: boolean
}

/** Chooses the DHT at start, and again when the host's addresses or the known rendezvous have changed. */
export class DhtSelector {
  choice: { dht: Dht; line: string }
  isPublic = false
  /** The host's latest public addresses. After it has lost them, they are no rendezvous. */
  #publicHosts: string[] = []
  /** Only such a node may return to the public DHT. For any other, an outage would announce it to strangers. */
  readonly #startedInPublicDht: boolean
  #timer: ReturnType<typeof setTimeout> | undefined

  constructor(
    private readonly settings: { asked: Dht | undefined; isAdvertised: boolean },
    { hostAddresses, known }: Omit<Surroundings, 'answering'>,
  ) {
    this.choice = this.#choose(hostAddresses, known)
    this.#startedInPublicDht = this.choice.dht === 'public'
  }

  /** Whether the node uses the public DHT without having been told to. */
  get isByDefault(): boolean {
    return this.settings.asked === undefined && this.choice.dht === 'public'
  }

  isOwn(endpoint: string): boolean {
    return this.#publicHosts.includes(hostOf(endpoint))
  }

  /** Calls `changed` once another choice has been the right one for a minute. */
  update({ hostAddresses, known, answering, hasToken }: Surroundings, changed: () => void): void {
    // The public DHT is given up only for a rendezvous that works, but an outage does not lead back to it.
    const wanted = this.#choose(hostAddresses, this.choice.dht === 'public' ? answering : [...known, ...answering])
    const mustStay = hasToken === true && this.choice.dht === 'public'
    if (!this.#startedInPublicDht || mustStay || wanted.dht === this.choice.dht || hostAddresses.length === 0) {
      this.stop()
      return
    }
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined
      this.choice = wanted
      changed()
    }, settleMs)
  }

  stop(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
  }

  #choose(hostAddresses: readonly string[], endpoints: readonly string[]): DhtSelector['choice'] {
    const { asked, isAdvertised } = this.settings
    const publicHosts = hostAddresses.filter(isGlobal)
    if (publicHosts.length > 0) this.#publicHosts = publicHosts
    this.isPublic = isAdvertised || publicHosts.length > 0
    return chooseDht({ asked, isPublic: this.isPublic, meetingPoints: endpoints.filter((one) => !this.isOwn(one)) })
  }
}
