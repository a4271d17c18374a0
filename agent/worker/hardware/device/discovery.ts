/** What is plugged into a server, as the kernel tells it in /sys. No device is opened. */
import { existsSync } from 'node:fs'
import { basename, join } from 'node:path'
import { listKernelDirectory, readText } from '../../host/kernel-files.ts'

export interface UsbDevice {
  /** Where it is plugged in, such as `1-2.3`. */
  port: string
  /** Vendor and product, such as `0403-6001`. */
  model: string
  serial: string
  /** Maker and product in its own words. */
  title: string
  /** Class, subclass and protocol of each, such as `03/01/01`. */
  interfaces: string[]
  /** For libusb; another each time that it is plugged in. */
  rawFile: string
  /** What the kernel's drivers make of it. */
  files: string[]
  /** The server has a disk or a network by it. */
  servesHost: boolean
  /** What it sends is typed on the server's console. */
  isKeyboard: boolean
  /** Its drivers may still be making its files. */
  isNew: boolean
}

export interface DiscoveredDevices {
  usb: UsbDevice[]
  /** Files of serial ports that are built in. */
  ports: string[]
  /** Files of terminals on which the server is logged into. */
  consoles: string[]
}

export function discoverDevices(sys = '/sys'): DiscoveredDevices {
  const bus = join(sys, 'bus/usb/devices')
  const terminals = join(sys, 'class/tty')
  // The kernel has files for ports that are not there; their type is 0.
  const isPort = (name: string) => /^tty\D/.test(name) && Number(readText(join(terminals, name, 'type'))) > 0
  return {
    usb: listKernelDirectory(bus).flatMap((name) => (/^\d+-[\d.]+$/.test(name) ? readUsb(join(bus, name)) : [])),
    ports: listKernelDirectory(terminals)
      .filter(isPort)
      .map((name) => `/dev/${name}`),
    consoles: readText(join(terminals, 'console/active'))
      .split(' ')
      .map((name) => `/dev/${name}`),
  }
}

const fileOf = (folder: string) => /^DEVNAME=(.+)$/m.exec(readText(join(folder, 'uevent')))?.[1]?.replace(/^/, '/dev/')

function foldersBelow(folder: string): string[] {
  if (['block', 'net'].includes(basename(folder))) return [folder]
  return [
    folder,
    ...listKernelDirectory(folder, { onlyFolders: true }).flatMap((name) => foldersBelow(join(folder, name))),
  ]
}

const settleMs = 2000

/** The keys Q to P, in the last word of an input's map of keys. */
const letterKeys = 0x3ff0000

function readUsb(folder: string): UsbDevice[] {
  const read = (...path: string[]) => readText(join(folder, ...path))
  const parts = listKernelDirectory(folder, { onlyFolders: true }).filter((name) =>
    existsSync(join(folder, name, 'bInterfaceClass')),
  )
  const below = parts.flatMap((name) => foldersBelow(join(folder, name)))
  const hasLetters = (path: string) =>
    Number.parseInt(readText(join(path, 'key')).split(' ').at(-1)!.slice(-8), 16) & letterKeys
  const rawFile = fileOf(folder)
  const model = `${read('idVendor')}-${read('idProduct')}`
  // It is just coming or going.
  if (!rawFile || parts.length === 0 || model.length !== 9) return []
  const device = {
    port: basename(folder),
    model,
    serial: read('serial'),
    rawFile,
    title: `${read('manufacturer')} ${read('product')}`.trim(),
    interfaces: parts.map((name) =>
      ['Class', 'SubClass', 'Protocol'].map((field) => read(name, `bInterface${field}`)).join('/'),
    ),
    files: below.flatMap((path) => fileOf(path) ?? []),
    isNew: Number.parseInt(read('power/connected_duration'), 10) < settleMs,
    servesHost: below.some((path) => ['block', 'net'].includes(basename(path))),
    isKeyboard: below.some((path) => basename(path) === 'capabilities' && hasLetters(path)),
  }
  return [device]
}
