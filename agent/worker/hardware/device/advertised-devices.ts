/** Which of a server's devices pods can ask for, and by which names. */
import { basename } from 'node:path'
import type { HardwareSettings } from '../allocation/settings.ts'
import type { DiscoveredDevices, UsbDevice } from './discovery.ts'

export interface ServerDevice {
  /** The same when it is plugged in again. */
  id: string
  /** What a container gets for each name that it has, the main file first. */
  filesByName: Map<string, string[]>
  /** Another when it is plugged in again. */
  stamp: string
}

/** By the port and not the serial number: cheap devices all have the same. */
export const usbIdOf = ({ model, port }: UsbDevice): string => `usb-${model}@${port}`

/** The file that each kind is used by. */
const kinds = { serial: /^\/dev\/tty/, camera: /^\/dev\/video/, printer: /^\/dev\/usb\/lp/ }

/** Disks, hubs, smart cards, Bluetooth and networks. */
const hostInterfaces = /^(08|09|0b|e0|02\/(06|0c|0d|0e))/
/** Keyboards, security keys, the server's own UPS, and microphones: all but what says that it is something else. */
const personalInterfaces = /^(01|03)/

/** Readers of bar codes mostly pose as keyboards, and scanners of paper have no class: their own words have to tell. */
const isScanner = ({ title }: UsbDevice) => /scan|bar ?code/i.test(title) && !/finger/i.test(title)

/** What a program most likely opens comes first. */
function allFilesOf({ files, rawFile }: UsbDevice): string[] {
  const likely = [...Object.values(kinds), /^\/dev\/input\/event/].flatMap((kind) =>
    files.filter((file) => kind.test(file)),
  )
  return [...new Set([...likely, ...files, rawFile])]
}

/** None for what the server lives on, or what could tell a pod its passwords. */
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
 * A device that a rule names has only the names of rules, so that nobody who asks for any of its kind takes it.
 * @param resolve the device file that a path leads to, if any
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
