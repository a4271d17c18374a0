import { OwnerCounts } from '../../mesh/concurrency/owner-counts.ts'
import { privilegedGroup } from '../auth/authorizer.ts'
import { tooManyRequests } from '../object/status.ts'
import { tenantOf, type UserInfo } from '../object/user.ts'

/** Requests being worked on: reads, writes, and those that stay, which have a bound. */
export class InFlight {
  #reading = 0
  #writing = 0
  #streaming = 0
  readonly #streamsOf = new OwnerCounts()

  /** Of `maxStreaming`, a tenant gets a tenth. The last fifth is kept for tenants that have few. */
  constructor(readonly maxStreaming: number) {}

  get reading(): number {
    return this.#reading
  }

  get writing(): number {
    return this.#writing
  }

  /** Watches, logs and other requests that stay. */
  get streaming(): number {
    return this.#streaming
  }

  /** Returns how to leave, once. Throws ApiError 429 when there is no room. */
  enter(kind: 'read' | 'write' | 'stream', user: UserInfo): () => void {
    const tenant = kind === 'stream' ? tenantOf(user) : ''
    if (kind === 'read') this.#reading++
    else if (kind === 'write') this.#writing++
    else {
      this.#checkRoom(user, tenant)
      this.#streaming++
      this.#streamsOf.add(tenant, 1)
    }
    let isInside = true
    return () => {
      if (!isInside) return
      isInside = false
      if (kind === 'read') this.#reading--
      else if (kind === 'write') this.#writing--
      else {
        this.#streaming--
        this.#streamsOf.add(tenant, -1)
      }
    }
  }

  #checkRoom(user: UserInfo, tenant: string): void {
    if (this.#streaming >= this.maxStreaming) {
      throw tooManyRequests('The server has received too many requests and has asked us to try again later', 1)
    }
    const isCrowded = this.#streaming >= this.maxStreaming * 0.8
    const share = Math.ceil(this.maxStreaming / (isCrowded ? 500 : 10))
    if (this.#streamsOf.of(tenant) < share || user.groups.includes(privilegedGroup)) return
    throw tooManyRequests(`${tenant} has reached its limit of ${share} open watches and streams on this node`, 1)
  }
}
