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

/** Never opens the file, because opening a serial port resets the attached device. */
function followLinks(path: string): string {
  const file = join(realpathSync(dirname(path)), basename(path))
  return lstatSync(file).isSymbolicLink() ? followLinks(resolve(dirname(file), readlinkSync(file))) : file
}

/** The devices that a server advertises without a plugin. */
export class ServerDevices {
  readonly #settings: HardwareSettings
  #last: { eventCount: string; found: DiscoveredDevices } | undefined
  #offers: ServerDevice[] = []

  constructor(settings: HardwareSettings) {
    this.#settings = settings
  }

  /** Returns true if something changed. Scans /sys only after the kernel has announced a change. */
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

  /** A resource named by a rule is advertised even while its device is missing. */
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

  /** Changes when the device files given to a container may refer to a different device. */
  stampOf({ ids }: ContainerAllocation): string {
    // Includes devices that are no longer advertised: a libusb program detaches the device from its kernel driver.
    const plugged = (id: string) => this.#last?.found.usb.find((device) => usbIdOf(device) === id)?.rawFile
    return ids.map((id) => plugged(id) ?? this.#offerOf(id)?.stamp).join()
  }

  #offerOf(id: string): ServerDevice | undefined {
    return this.#offers.find((offer) => offer.id === id)
  }

  /** Maps each device file under its host name, and the main file also under a name that is the same on every node. */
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
