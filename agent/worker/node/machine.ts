import { statfsSync } from 'node:fs'
import { arch, cpus, hostname, release, totalmem } from 'node:os'
import { addressOf, familyOfText } from '../../network/address/address.ts'
import { isPrivate } from '../../network/address/private.ts'
import { readText } from '../host/kernel-files.ts'
import type { NodeLimits } from './flags.ts'
import type { MachineInfo } from './node-object.ts'

/** The Kubernetes release whose behaviour the worker follows. */
const kubeletVersion = 'v1.37.0'

export interface MachineOptions {
  /** Its file system is what pods' volumes and logs use. */
  dataDirectory: string
  nodeName: string
  nodeAddress: string
  secondary?: () => { nodeAddress: string } | undefined
  externalIps?: readonly string[]
  limits?: NodeLimits
  lanAddress?: () => string | undefined
  fallbackExternalIp?: () => string | undefined
  /** As they are now: they may change while the node runs. */
  externalAddresses: () => readonly string[]
  /** e.g. `containerd://1.7.24`. */
  runtimeVersion: string
}

export function readMachine(options: MachineOptions): MachineInfo {
  const { bsize, blocks } = statfsSync(options.dataDirectory)
  const architecture = arch() === 'x64' ? 'amd64' : arch()
  const machineID = readText('/etc/machine-id')
  return {
    cpus: cpus().length,
    memoryBytes: totalmem(),
    ephemeralStorageBytes: bsize * blocks,
    limits: options.limits,
    hostname: options.nodeName,
    get addresses() {
      const own = publicFirst(options.externalAddresses())
      const external = [...new Set([...(options.externalIps ?? []), ...own.filter((address) => !isOnlyOurs(address))])]
      const lan = options.lanAddress?.() ?? unlessFamilyIn(external, options.fallbackExternalIp?.())
      return [
        // The first InternalIP must stay the overlay address: other nodes route by it, and scrapers connect to it.
        ...(lan ? [{ type: 'ExternalIP', address: lan }] : []),
        ...overlayAddresses(options).map((address) => ({ type: 'InternalIP', address })),
        ...own.filter(isOnlyOurs).map((address) => ({ type: 'InternalIP', address })),
        ...external.filter((address) => address !== lan).map((address) => ({ type: 'ExternalIP', address })),
        { type: 'Hostname', address: hostname() },
      ]
    },
    info: {
      machineID,
      systemUUID: readText('/sys/class/dmi/id/product_uuid') || machineID,
      bootID: readText('/proc/sys/kernel/random/boot_id'),
      kernelVersion: release(),
      osImage: /^PRETTY_NAME="?([^"\n]*)/m.exec(readText('/etc/os-release'))?.[1] ?? 'Linux',
      containerRuntimeVersion: options.runtimeVersion,
      kubeletVersion,
      kubeProxyVersion: kubeletVersion,
      operatingSystem: 'linux',
      architecture,
    },
  }
}

type OwnAddresses = Pick<MachineOptions, 'nodeAddress' | 'secondary' | 'lanAddress'>

const overlayAddresses = ({ nodeAddress, secondary }: OwnAddresses): string[] =>
  [nodeAddress, secondary?.()?.nodeAddress ?? []].flat()

/** The pods' `status.hostIPs`. A LAN address replaces the overlay address of its family. */
export function hostIps(options: OwnAddresses): string[] {
  const lan = options.lanAddress?.()
  return overlayAddresses(options).map((address) =>
    lan && familyOfText(lan) === familyOfText(address) ? lan : address,
  )
}

const unlessFamilyIn = (others: readonly string[], address: string | undefined): string | undefined =>
  address && others.some((other) => familyOfText(other) === familyOfText(address)) ? undefined : address

const isOnlyOurs = (text: string) => isPrivate(addressOf(text))

/** Of several, the first is what people see and where load balancers of the cluster are said to be. */
function publicFirst(addresses: readonly string[]): string[] {
  return [...addresses].sort((a, b) => Number(isOnlyOurs(a)) - Number(isOnlyOurs(b)))
}
