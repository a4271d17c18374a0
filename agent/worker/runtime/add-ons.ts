/** How add-ons find and extend the embedded runtime. */

import { existsSync, mkdirSync, readdirSync, readFileSync, readlinkSync, rmSync, symlinkSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import type { Warning } from '../../framework/warning.ts'
import { addressOf, contains, familyOfText, parseCidr } from '../../network/address/address.ts'
import { cniAddOnUnused } from './warnings.ts'

/**
 * A link to the state directory, which contains containerd.sock. It links the directory, because a pod that mounts the
 * socket alone loses it when containerd restarts. /run/containerd is left to the host's own containerd and Docker.
 */
const stableDirectory = '/run/skein/containerd'

export function linkRuntimeSocket(stateDirectory: string): void {
  mkdirSync(dirname(stableDirectory), { recursive: true, mode: 0o700 })
  rmSync(stableDirectory, { force: true })
  symlinkSync(stateDirectory, stableDirectory)
}

export function unlinkRuntimeSocket(stateDirectory: string): void {
  try {
    if (readlinkSync(stableDirectory) === stateDirectory) rmSync(stableDirectory)
  } catch {
    // There is no link.
  }
}

/** Looks at pods instead of files, because Podman and earlier clusters also leave files in /etc/cni/net.d. */
export function cniWarnings(pods: readonly Pod[], cniDirectory: string): Warning[] {
  return pods.flatMap(({ metadata, spec }) => {
    const directories = (spec?.volumes ?? [])
      .flatMap(({ hostPath }) => (hostPath ? resolve('/', hostPath.path) : []))
      .filter((path) => path.endsWith('/cni/net.d') || path === cniDirectory)
    if (directories.length === 0 || directories.includes(cniDirectory)) return []
    return cniAddOnUnused({ pod: `${metadata!.namespace}/${metadata!.name}`, directory: directories[0]! })
  })
}

/**
 * Why NetworkPolicies would miss a pod that an add-on's CNI configuration has connected. They filter the node's pod range
 * where the host forwards it, so the pod needs an address from that range and its own link to the host.
 */
export function policyBypass(cniDirectory: string, podCidr: string, podIps: readonly string[]): string | undefined {
  const files = existsSync(cniDirectory) ? readdirSync(cniDirectory) : []
  const [used] = files.filter((name) => /\.(conf|conflist|json)$/.test(name)).sort()
  const ip = podIps.find((one) => familyOfText(one) === 'IPv4')
  if (used === undefined || used === '10-skein.conflist' || !ip || familyOfText(podCidr) !== 'IPv4') return undefined
  const effect = `NetworkPolicies cannot apply, because the CNI configuration ${used}`
  if (!contains(parseCidr(podCidr), addressOf(ip)))
    return `${effect} gave this pod the address ${ip}: let it use the Node's spec.podCIDR, ${podCidr}`
  return hasHostRoute(ip) ? undefined : `${effect} gave the host no route to ${ip}/32: chain it after the plugin ptp`
}

/** Whether this host has a route to this IPv4 address alone. */
export function hasHostRoute(ip: string): boolean {
  const destination = Buffer.from(addressOf(ip)).reverse().toString('hex').toUpperCase()
  const routes = readFileSync('/proc/net/route', 'utf8')
    .split('\n')
    .map((line) => line.split('\t'))
  return routes.some((fields) => fields[1] === destination && fields[7] === 'FFFFFFFF')
}
