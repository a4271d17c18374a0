import { lstatSync, readlinkSync, realpathSync, statSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { serverDevicePrefix } from '../../../../api/schema/server-devices.ts'
import { readText } from '../../host/kernel-files.ts'
import type { ContainerAllocation, DeviceRunOptions } from '../allocation/checkpoint.ts'
import type { ResourcePool } from '../allocation/resource-pool.ts'
import type { HardwareSettings } from '../allocation/settings.ts'
import { advertisedDevices, type ServerDevice, usbIdOf } from './advertised-devices.ts'
import { type DiscoveredDevices, discoverDevices } from './discovery.ts'

const nameOf = (resource: string) => resource.slice(serverDevicePrefix.length)

function deviceFileAt(path: string): string | undefined {
  try {
    const stat = statSync(path)
    return stat.isCharacterDevice() || stat.isBlockDevice() ? followLinks(path) : undefined
  } catch {
    // Not plugged in.
    return undefined
  }
}

/** Never opens the file itself, which resets what hangs on a serial port. */
function followLinks(path: string): string {
  const file = join(realpathSync(dirname(path)), basename(path))
  return lstatSync(file).isSymbolicLink() ? followLinks(resolve(dirname(file), readlinkSync(file))) : file
}

/** The devices that a server offers by itself. */
export class ServerDevices {
  readonly #settings: HardwareSettings
  #last: { eventCount: string; found: DiscoveredDevices } | undefined
  #offers: ServerDevice[] = []

  constructor(settings: HardwareSettings) {
    this.#settings = settings
  }

  /** True when something is not as it was. /sys is gone through only after the kernel has announced a change. */
  look(): boolean {
    const eventCount = readText('/sys/kernel/uevent_seqnum')
    if (
      !this.#last?.eventCount ||
      this.#last.eventCount !== eventCount ||
      this.#last.found.usb.some(({ isNew }) => isNew)
    )
      this.#last = { eventCount, found: discoverDevices() }
    const before = this.#offers
    this.#offers = advertisedDevices(this.#last.found, this.#settings, deviceFileAt)
    return !Bun.deepEquals(before, this.#offers)
  }

  /** A name that a rule gives is there also while its device is not. */
  get resources(): string[] {
    const names = [
      ...this.#settings.deviceRules.map(({ name }) => name),
      ...this.#offers.flatMap(({ filesByName }) => [...filesByName.keys()]),
    ]
    return [...new Set(names)].map((name) => serverDevicePrefix + name)
  }

  supplyOf(resource: string): ResourcePool {
    const offers = this.#offers.filter(({ filesByName }) => filesByName.has(nameOf(resource)))
    return { units: offers.map(({ id }) => ({ id, isHealthy: true, numaNodes: [] })) }
  }

  /** Another once the files that a container was given may lead to something else. */
  stampOf({ ids }: ContainerAllocation): string {
    // Whether it is still offered or not: a program that uses libusb takes it from the kernel's driver.
    const plugged = (id: string) => this.#last?.found.usb.find((device) => usbIdOf(device) === id)?.rawFile
    return ids.map((id) => plugged(id) ?? this.#offerOf(id)?.stamp).join()
  }

  #offerOf(id: string): ServerDevice | undefined {
    return this.#offers.find((offer) => offer.id === id)
  }

  /** Each file under the name that it has on the server, and the main one under a name that is the same everywhere. */
  equipmentOf(holding: ContainerAllocation): DeviceRunOptions {
    const name = nameOf(holding.resource)
    const ofEach = holding.ids.map((id) => this.#offerOf(id)?.filesByName.get(name) ?? [])
    const files = ofEach.flatMap((own, i) => [
      ...own.map((file) => ({ hostPath: file, containerPath: file })),
      ...own
        .slice(0, 1)
        .map((file) => ({ hostPath: file, containerPath: `/dev/skein/${name}${i > 0 ? `.${i}` : ''}` })),
    ])
    return { files: files.map((file) => ({ ...file, permissions: 'rw' })) }
  }
}
