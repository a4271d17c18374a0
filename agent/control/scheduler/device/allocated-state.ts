import type { DeviceRequestAllocationResult } from '../../../../api/schema/generated/types/resource-v1.ts'
import { deviceKey } from '../../../../api/schema/resource-claims.ts'
import { nanosOf } from './consumed-capacity.ts'
import type { Pool, PoolDevice } from './pools.ts'

type Share = Readonly<Record<string, string>>

/** The allocated devices, shares of devices, and their consumption of the pools' counters. */
export class AllocatedState {
  /** Per device: the number of users, and of exclusive users. */
  readonly #users = new Map<string, number>()
  readonly #owners = new Map<string, number>()
  /** By counter, or by device and capacity. */
  readonly #used = new Map<string, bigint>()

  constructor(pools: readonly Pool[], given: Iterable<DeviceRequestAllocationResult>) {
    const offers = new Map(pools.flatMap((pool) => pool.offers.map((offer) => [offer.key, offer])))
    for (const result of given) {
      if (result.adminAccess) continue
      const key = deviceKey(result)
      this.book(offers.get(key) ?? { key, draws: [] }, result.shareID ? (result.consumedCapacity ?? {}) : undefined, 1)
    }
  }

  /** @param share absent: the whole device */
  hasRoom({ key, device, draws }: PoolDevice, share: Share | undefined): boolean {
    if ((share ? this.#owners : this.#users).get(key)) return false
    for (const name in share) {
      if (this.#usedOf(`${key} ${name}`) + nanosOf(share[name]!) > nanosOf(device.capacity![name]!.value)) return false
    }
    // The device's counters were charged for its first user.
    if (this.#users.get(key)) return true
    return draws.every(({ counter, amount, limit = 0n }) => this.#usedOf(counter) + amount <= limit)
  }

  /** A sign of -1 releases the device. */
  book({ key, draws }: Pick<PoolDevice, 'key' | 'draws'>, share: Share | undefined, sign: 1 | -1): void {
    const add = (name: string, amount: bigint) => this.#used.set(name, this.#usedOf(name) + BigInt(sign) * amount)
    const before = this.#users.get(key) ?? 0
    this.#users.set(key, before + sign)
    if (!share) this.#owners.set(key, (this.#owners.get(key) ?? 0) + sign)
    for (const name in share) add(`${key} ${name}`, nanosOf(share[name]!))
    if (before === 0 || before + sign === 0) for (const { counter, amount } of draws) add(counter, amount)
  }

  #usedOf(name: string): bigint {
    return this.#used.get(name) ?? 0n
  }
}
