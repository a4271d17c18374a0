/** Decides which of a server's devices pods can request, and under which resource names. */
import { basename } from 'node:path'
import type { HardwareSettings } from '../allocation/settings.ts'
import type { DiscoveredDevices, UsbDevice } from './discovery.ts'

export interface ServerDevice {
  /** Stays the same when the device is plugged in again. */
  id: string
  /** The device files that a container gets for each resource name, the main file first. */
  filesByName: Map<string, string[]>
  /** Changes when the device is plugged in again. */
  stamp: string
}

/** Identifies a USB device by its port, because cheap devices share one serial number. */
export const usbIdOf = ({ model, port }: UsbDevice): string => `usb-${model}@${port}`

/** The main device file of each kind. */
const kinds = { serial: /^\/dev\/tty/, camera: /^\/dev\/video/, printer: /^\/dev\/usb\/lp/ }

/** Disks, hubs, smart cards, Bluetooth and networks. */
const hostInterfaces = /^(08|09|0b|e0|02\/(06|0c|0d|0e))/
/**
 * HID and audio classes (keyboards, security keys, UPS, microphones), unless the device identifies itself as something
 * else.
 */
const personalInterfaces = /^(01|03)/

/**
 * Most barcode readers present themselves as keyboards and document scanners have no class, so the product string
 * decides.
 */
const isScanner = ({ title }: UsbDevice) => /scan|bar ?code/i.test(title) && !/finger/i.test(title)

/** What a program most likely opens comes first. */
function allFilesOf({ files, rawFile }: UsbDevice): string[] {
  const likely = [...Object.values(kinds), /^\/dev\/input\/event/].flatMap((kind) =>
    files.filter((file) => kind.test(file)),
  )
  return [...new Set([...likely, ...files, rawFile])]
}

/** Empty for devices that the host depends on, or that could reveal passwords to a pod. */
function namesOf(device: UsbDevice, consoles: string[]): [string, string[]][] {
  const { files, interfaces, model, servesHost, isKeyboard } = device
  const has = (pattern: RegExp) => interfaces.some((one) => pattern.test(one))
  if (servesHost || has(hostInterfaces) || files.some((file) => consoles.includes(file))) return []
  const whole = (name: string): [string, string[]] => [name, allFilesOf(device)]
  if (isScanner(device)) return [whole('scanner'), whole(`usb-${model}`)]
  const ofKinds = Object.entries(kinds)
    .map(([name, kind]): [string, string[]] => [name, files.filter((file) => kind.test(file))])
    .filter(([, own]) => own.length > 0)
  const isPersonal = isKeyboard || (has(personalInterfaces) && ofKinds.length === 0)
  return isPersonal ? ofKinds : [...ofKinds, whole(`usb-${model}`)]
}

/**
 * The devices to advertise. A device that matches a rule gets only the rule's names, so that a generic request cannot
 * take it.
 * @param resolve returns the device file that a path leads to, if any
 */
export function advertisedDevices(
  { usb, ports, consoles }: DiscoveredDevices,
  { deviceRules, offersFoundDevices }: HardwareSettings,
  resolve: (path: string) => string | undefined,
): ServerDevice[] {
  const byFile = new Map<string, ServerDevice>()
  for (const rule of deviceRules) {
    const file = 'path' in rule && resolve(rule.path)
    if (!file) continue
    const stamp = usb.find(({ files }) => files.includes(file))?.rawFile ?? file
    if (!byFile.has(file)) byFile.set(file, { id: rule.path, filesByName: new Map(), stamp })
    byFile.get(file)!.filesByName.set(rule.name, [file])
  }
  const offers = [...byFile.values()]
  for (const device of usb.filter(({ isNew }) => !isNew)) {
    const { model, serial, rawFile } = device
    if (allFilesOf(device).some((file) => byFile.has(file))) continue
    const rules = deviceRules.filter(
      (rule) => 'model' in rule && rule.model === model && (rule.serial ?? serial) === serial,
    )
    const found = offersFoundDevices ? namesOf(device, consoles) : []
    const filesByName = new Map(rules.length > 0 ? rules.map(({ name }) => [name, allFilesOf(device)]) : found)
    if (filesByName.size > 0) offers.push({ id: usbIdOf(device), filesByName, stamp: rawFile })
  }
  for (const file of offersFoundDevices ? ports : []) {
    if (consoles.includes(file) || byFile.has(file) || !resolve(file)) continue
    offers.push({ id: file, filesByName: new Map([[basename(file), [file]]]), stamp: file })
  }
  return offers
}
