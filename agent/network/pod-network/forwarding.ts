/** IP forwarding: whether the host has it for its own purposes, or only because pods need it. */
import { mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { writeAtomicallySync } from '../../../mesh/file/atomic-file.ts'
import type { Family } from '../address/address.ts'
import { guestDevicePrefixes, vpnDeviceKinds } from '../netlink/device-names.ts'
import type { Link, RouteNetlink } from '../netlink/route.ts'
import { ipv6Forwarding, keepAdvertisedRoutes } from './ipv6-host.ts'
import { readSysctl, setSysctl } from './sysctl.ts'
import { chosenSysctls, readOptional } from './sysctl-files.ts'

export const forwardingSysctl: Record<Family, string> = { IPv4: 'net/ipv4/ip_forward', IPv6: ipv6Forwarding }

const namesInFiles: Record<Family, string[]> = {
  IPv4: ['net.ipv4.ip_forward', 'net.ipv4.conf.all.forwarding'],
  IPv6: ['net.ipv6.conf.all.forwarding'],
}

/** Holds the value that the host had without Skein. */
const recordOf = (family: Family, stateDirectory: string): string =>
  join(stateDirectory, `${family.toLowerCase()}-forwarding-of-host`)

/** Records the present value as the host's own. To be called before Skein first changes it in a boot. */
export function recordForwarding(family: Family, stateDirectory: string): void {
  const [record, value] = [recordOf(family, stateDirectory), readSysctl(forwardingSysctl[family])]
  if (readOptional(record) === value) return
  mkdirSync(stateDirectory, { recursive: true, mode: 0o700 })
  writeAtomicallySync(record, value, { sync: 'none' })
}

/** Whether the host forwards without Skein too. Without a record, as after an upgrade, only its sysctl files can tell. */
export function isRouter(family: Family, stateDirectory: string, root = '/'): boolean {
  if (Number(readOptional(recordOf(family, stateDirectory))) > 0) return true
  const chosen = chosenSysctls(root)
  return namesInFiles[family].some((name) => Number(chosen.get(name)?.value) > 0)
}

/** Throws if the kernel refuses. */
export function enableForwarding(family: Family, netlink: RouteNetlink, stateDirectory: string): void {
  if (readSysctl(forwardingSysctl[family]) !== '0') return
  if (family === 'IPv6') keepAdvertisedRoutes(netlink, stateDirectory)
  recordForwarding(family, stateDirectory)
  setSysctl(forwardingSysctl[family], '1', 'for pods to be reachable')
}

/** Turns forwarding off again, unless containers, virtual machines or a VPN may have come to need it. */
export function restoreForwarding(family: Family, netlink: RouteNetlink, stateDirectory: string): void {
  const record = recordOf(family, stateDirectory)
  if (readOptional(record) === '0' && !isRouter(family, stateDirectory) && !netlink.links().some(needsForwarding))
    setSysctl(forwardingSysctl[family], '0', "to keep the host's networks apart")
  rmSync(record, { force: true })
}

const needsForwarding = ({ name, kind = '' }: Link): boolean =>
  vpnDeviceKinds.includes(kind) || guestDevicePrefixes.some((prefix) => name.startsWith(prefix))
