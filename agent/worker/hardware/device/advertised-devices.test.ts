import { afterAll, expect, test } from 'bun:test'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import type { GivenFlags } from '../../../framework/flags.ts'
import { hardwareFlags } from '../flags.ts'
import { advertisedDevices } from './advertised-devices.ts'
import { discoverDevices } from './discovery.ts'

const sys = mkdtempSync(join(tmpdir(), 'skein-sys-'))
afterAll(() => rmSync(sys, { recursive: true }))

function write(folder: string, files: Record<string, string>): void {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(sys, folder, name)), { recursive: true })
    writeFileSync(join(sys, folder, name), `${text}\n`)
  }
}

/** @param below what drivers have made of each interface, by its class */
function plug(port: number, product: string, below: Record<string, Record<string, string>>, more = {}): void {
  const folder = `bus/usb/devices/1-${port}`
  write(folder, {
    product,
    serial: `S${port}`,
    idVendor: 'abcd',
    idProduct: String(port).padStart(4, '0'),
    uevent: `DEVNAME=bus/usb/001/${port}`,
    ...more,
  })
  for (const [bInterfaceClass, files] of Object.entries(below))
    write(`${folder}/1-${port}:1.${bInterfaceClass}`, { bInterfaceClass, ...files })
}

const file = (name: string) => ({ [`driven/${name}/uevent`]: `MAJOR=1\nDEVNAME=${name}` })
const letters = { 'input/input1/capabilities/key': '1000000000007 ff9f207ac14057ff fffffffffffffffe' }

plug(1, 'FT232R USB UART', { ff: file('ttyUSB0') })
plug(2, 'Webcam', { '0e': { ...file('video10'), ...file('video9') }, '01': file('snd/pcmC1D0c') })
plug(3, 'Bar Code Scanner', { '03': { ...file('hidraw0'), ...file('input/event3'), ...letters } })
plug(4, 'Keyboard', { '03': { ...file('input/event4'), ...letters } })
plug(5, 'ScanDisk', { '08': {} })
plug(6, 'LTE modem', { ff: { ...file('ttyUSB1'), 'net/wwan0/uevent': '' } })
plug(7, 'Security key', { '03': file('hidraw1') })
plug(8, 'Console cable', { ff: file('ttyUSB2') })
plug(9, 'Just plugged in', { ff: {} }, { 'power/connected_duration': '40' })
plug(10, 'Receipts', { '07': file('usb/lp0') })
write('class/tty', { 'ttyS0/type': '4', 'ttyS1/type': '4', 'ttyS2/type': '0', 'console/active': 'ttyUSB2 ttyS0' })

function offered(flags: GivenFlags): Record<string, string> {
  const offers = advertisedDevices(discoverDevices(sys), hardwareFlags.parse(flags), (path) =>
    path.replace('serial/by-id/scale', 'ttyUSB0'),
  )
  return Object.fromEntries(
    offers.flatMap(({ filesByName }) =>
      [...filesByName].map(([name, files]) => [name, files.join(' ').replaceAll('/dev/', '')]),
    ),
  )
}

test('what is found is offered, but for what the server lives on or is logged into by', () => {
  expect(offered({})).toEqual({
    serial: 'ttyUSB0',
    camera: 'video9 video10',
    scanner: 'input/event3 hidraw0 bus/usb/001/3',
    printer: 'usb/lp0',
    ttyS1: 'ttyS1',
    'usb-abcd-0001': 'ttyUSB0 bus/usb/001/1',
    'usb-abcd-0002': 'video9 video10 snd/pcmC1D0c bus/usb/001/2',
    'usb-abcd-0003': 'input/event3 hidraw0 bus/usb/001/3',
    'usb-abcd-0010': 'usb/lp0 bus/usb/001/10',
  })
})

test('a named device has no other name, and may be of any kind', () => {
  const device = ['scale=/dev/serial/by-id/scale', 'pad=ABCD:0004:S4', 'other=abcd:0002:S7']
  expect(offered({ device, offerDevices: 'named' })).toEqual({ scale: 'ttyUSB0', pad: 'input/event4 bus/usb/001/4' })
  expect(offered({ device })).not.toContainAnyKeys(['serial', 'usb-abcd-0001'])
})
