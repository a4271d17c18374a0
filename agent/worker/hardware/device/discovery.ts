/** Discovers a server's devices from /sys. No device is opened. */
import { existsSync } from 'node:fs'
import { basename, join } from 'node:path'
import { listKernelDirectory, readText } from '../../host/kernel-files.ts'

export interface UsbDevice {
  /** Where it is plugged in, such as `1-2.3`. */
  port: string
  /** Vendor and product, such as `0403-6001`. */
  model: string
  serial: string
  /** The manufacturer and product strings that the device reports. */
  title: string
  /** Class, subclass and protocol of each, such as `03/01/01`. */
  interfaces: string[]
  /** The device file for libusb; it changes whenever the device is plugged in. */
  rawFile: string
  /** Device files created by kernel drivers. */
  files: string[]
  /** The device provides a disk or a network interface of the host. */
  servesHost: boolean
  /** Its input goes to the server's console. */
  isKeyboard: boolean
  /** Kernel drivers may still be creating its device files. */
  isNew: boolean
}

export interface DiscoveredDevices {
  usb: UsbDevice[]
  /** Files of serial ports that are built in. */
  ports: string[]
  /** Device files of the server's login consoles. */
  consoles: string[]
}

export function discoverDevices(sys = '/sys'): DiscoveredDevices {
  const bus = join(sys, 'bus/usb/devices')
  const terminals = join(sys, 'class/tty')
  // The kernel creates files for ports that do not exist; their type is 0.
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
  // The device is being plugged in or unplugged.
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
