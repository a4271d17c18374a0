import { witnessPollMs } from '../clock/mesh-timing.ts'
import { type Arbiter, type Claim, type Grant, grantAfter } from './arbiter.ts'
import { WitnessClient } from './witness-client.ts'
import { digestOf, type Signer, signerOf } from './witness-protocol.ts'

const maxKept = 8

/** `witness/KEY@HOST:PORT/LOG/NODE/NODE`. A pairing thus fixes its register, whatever each node knows of settings and members. */
const namePattern = /^witness\/(\w+)@([^/]+)\/(\w+)\/(\w+)\/(\w+)$/

/** The arbiter for people, such as `witness 192.0.2.1:49741`. */
export function describeArbiter(name: string): string {
  const endpoint = namePattern.exec(name)?.[2]
  return endpoint === undefined ? name.split('/')[0]! : `witness ${endpoint}`
}

/** A node's registers at witnesses. */
export class Witnesses {
  readonly #seed: string
  readonly #cluster: string
  readonly #arbiters = new Map<string, WitnessArbiter>()

  /**
   * @param seed of the node key
   * @param cluster must change at each restore and recovery
   */
  constructor(seed: string, cluster: string) {
    this.#cluster = cluster
    this.#seed = seed
  }

  /**
   * @param witness `KEY@HOST:PORT`
   * @param log must change whenever the log's indexes start again
   * @param nodes the keys of this node and its partner. With any others there is no arbiter.
   */
  of(witness: string, log: string, nodes: readonly string[]): Arbiter | undefined {
    return this.named(['witness', witness, digestOf(this.#cluster, log), ...nodes.toSorted()].join('/'))
  }

  named(name: string): Arbiter | undefined {
    if (this.#arbiters.has(name)) return this.#arbiters.get(name)
    const [, key, endpoint, log, ...nodes] = namePattern.exec(name) ?? []
    if (!endpoint || log?.length !== 32 || [key, ...nodes].some((each) => each?.length !== 64)) return undefined
    const signer = signerOf(this.#seed)
    const others = nodes.filter((node) => node !== signer.key)
    if (others.length !== 1) return undefined
    if (this.#arbiters.size >= maxKept) this.#arbiters.clear()
    const arbiter = new WitnessArbiter(name, new WitnessClient(endpoint, key), signer, { log, partner: others[0]! })
    this.#arbiters.set(name, arbiter)
    return arbiter
  }

  /** Why a recent request to this witness failed. */
  problemOf(witness: string): string | undefined {
    return [...this.#arbiters.values()].find(({ name, problem }) => problem && name.split('/')[1] === witness)?.problem
  }
}

/** Has no timer: it polls the witness for as long as a leader keeps reading `silentForMs`. */
class WitnessArbiter implements Arbiter {
  grant: Grant | undefined
  #askedMs = Number.NEGATIVE_INFINITY
  #silentSinceMs: number | undefined
  #problem: string | undefined

  constructor(
    readonly name: string,
    private readonly client: WitnessClient,
    private readonly signer: Signer,
    private readonly register: { log: string; partner: string },
  ) {}

  get problem(): string | undefined {
    return this.#isInUse ? this.#problem : undefined
  }

  get silentForMs(): number {
    // `problem` reports a failure.
    if (performance.now() - this.#askedMs >= witnessPollMs) this.#request(0).catch(() => {})
    return this.#silentSinceMs === undefined ? 0 : Math.max(1, performance.now() - this.#silentSinceMs)
  }

  async claim({ pairing: { id } }: Claim): Promise<boolean> {
    // A refusal is final, so the loser causes no traffic while it waits.
    if (grantAfter(this.grant, { pairing: id, to: this.signer.key }) === undefined) return false
    const { pairing, to } = await this.#request(id)
    return pairing === id && to === this.signer.key
  }

  get #isInUse(): boolean {
    return performance.now() - this.#askedMs < 2 * witnessPollMs
  }

  async #request(claimed: number): Promise<Grant> {
    if (!this.#isInUse) this.#silentSinceMs = this.#problem = undefined
    this.#askedMs = performance.now()
    this.#silentSinceMs ??= this.#askedMs
    try {
      const { pairing, isToSender } = await this.client.request({ ...this.register, pairing: claimed }, this.signer)
      this.#silentSinceMs = this.#problem = undefined
      this.grant = { pairing, to: isToSender ? this.signer.key : this.register.partner }
      return this.grant
    } catch (error) {
      this.#problem = (error as Error).message
      throw error
    }
  }
}
