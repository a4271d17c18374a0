import { ignoreNotFound } from '../../../../api/object/api-error.ts'
import { resourceslices } from '../../../../api/schema/generated/resources.ts'
import type { Plugin } from '../../plugin/plugin-registry.ts'
import type { ClaimedDevice } from '../allocation/checkpoint.ts'
import type { DeviceContext } from './device-context.ts'
import type { DeviceHealth, DraDriver } from './dra-driver.ts'

/** A driver that is replaced within this time keeps its ResourceSlices, as in Kubernetes. */
const patienceMs = 30_000
const lookIntervalMs = 5000

/**
 * The DRA drivers of a node. Deletes the ResourceSlices of a driver that stays away, so that no pods are scheduled for
 * its devices.
 */
export class DraDrivers {
  readonly #parts: DeviceContext
  /** The newest last. */
  #drivers: DraDriver[] = []
  /** When each driver that may own ResourceSlices was last seen. */
  readonly #seenMs = new Map<string, number>()
  #timer: ReturnType<typeof setTimeout> | undefined
  #isStopped = false

  constructor(parts: DeviceContext) {
    this.#parts = parts
    parts.plugins.handle('DRAPlugin', (plugin) => this.#register(plugin))
  }

  /** Drivers may have been removed while this node was down. */
  async start(): Promise<void> {
    try {
      for (const { spec } of await this.#slices('0')) this.#saw(spec.driver)
    } catch (error) {
      this.#parts.log.warn('the ResourceSlices of this node were not read', { error: String(error) })
    }
  }

  stop(): void {
    this.#isStopped = true
    clearTimeout(this.#timer)
    for (const driver of this.#drivers) driver.close()
  }

  /** Throws if the driver is not registered. */
  named(name: string): DraDriver {
    const all = this.#drivers.filter((driver) => driver.name === name)
    const driver = all.findLast(({ isAlive }) => isAlive) ?? all.at(-1)
    if (!driver) throw new Error(`DRA driver ${name} is not registered`)
    return driver
  }

  healthOf(device: ClaimedDevice): DeviceHealth {
    const told = this.#drivers.flatMap((driver) => (driver.name === device.driver && driver.healthOf(device)) || [])
    return told.at(-1) ?? { health: 'Unknown' }
  }

  async #register(plugin: Plugin): Promise<() => void> {
    const driver = new (await import('./dra-driver.ts')).DraDriver(plugin, this.#parts)
    if (this.#isStopped) driver.close()
    this.#drivers.push(driver)
    this.#saw(driver.name)
    this.#parts.changed()
    return () => {
      driver.close()
      this.#drivers = this.#drivers.filter((other) => other !== driver)
      this.#saw(driver.name)
    }
  }

  async #slices(resourceVersion?: string) {
    const { client, nodeName } = this.#parts
    return (await client.resource(resourceslices).list({ fieldSelector: `spec.nodeName=${nodeName}`, resourceVersion }))
      .items
  }

  #saw(name: string): void {
    this.#seenMs.set(name, this.#parts.clock.monotonicMs())
    this.#lookLater()
  }

  #lookLater(): void {
    if (this.#isStopped || this.#seenMs.size + this.#drivers.length === 0) return
    this.#timer ??= setTimeout(async () => {
      await this.#look().catch((error: unknown) =>
        this.#parts.log.debug('ResourceSlices not removed yet', { error: String(error) }),
      )
      this.#timer = undefined
      this.#lookLater()
    }, lookIntervalMs)
  }

  async #look(): Promise<void> {
    const { client, clock } = this.#parts
    const nowMs = clock.monotonicMs()
    for (const driver of this.#drivers) {
      driver.expire(nowMs)
      if (driver.isAlive) this.#seenMs.set(driver.name, nowMs)
    }
    const isGone = (name: string) => nowMs - (this.#seenMs.get(name) ?? nowMs) > patienceMs
    if (![...this.#seenMs.keys()].some(isGone)) return
    for (const { spec, metadata } of await this.#slices()) {
      if (!isGone(spec.driver)) continue
      await client
        .resource(resourceslices)
        .delete(metadata!.name!, { preconditions: { uid: metadata!.uid } })
        .catch(ignoreNotFound)
    }
    for (const name of this.#seenMs.keys()) if (isGone(name)) this.#seenMs.delete(name)
  }
}
