import { mkdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { writeAtomicallySync } from '../../../mesh/file/atomic-file.ts'
import {
  addressAt,
  anyNetwork,
  familyOfText,
  formatAddress,
  minIpv6Mtu,
  ofFamily,
  parseCidr,
} from '../address/address.ts'

export interface CniConfigurationOptions {
  /** The container runtime's `conf_dir`. */
  directory: string
  /** Where the host-local plugin remembers which addresses are given out; one for each instance. */
  stateDirectory: string
  podCidr: string
  /** The node's range of the other family, in a dual-stack cluster. */
  secondaryPodCidr?: string
  mtu: number
}

const fileName = '10-skein.conflist'

/** What the runtime runs for each pod: a veth pair routed by the host (ptp), its address from the node's range. */
export function cniConfiguration({
  stateDirectory,
  podCidr,
  secondaryPodCidr,
  mtu,
}: Omit<CniConfigurationOptions, 'directory'>) {
  const subnets = secondaryPodCidr === undefined ? [podCidr] : [podCidr, secondaryPodCidr]
  return {
    cniVersion: '1.0.0',
    name: 'skein',
    plugins: [
      {
        type: 'ptp',
        // Masquerade is in our nftables table: the plugins' is iptables'.
        ipMasq: false,
        mtu: ofFamily(subnets, 'IPv6').length > 0 ? Math.max(mtu, minIpv6Mtu) : mtu,
        ipam: {
          type: 'host-local',
          dataDir: stateDirectory,
          ranges: subnets.map((subnet) => [allocatedRange(subnet)]),
          routes: subnets.map((subnet) => ({ dst: anyNetwork[familyOfText(subnet)] })),
        },
      },
      { type: 'bandwidth', capabilities: { bandwidth: true } },
    ],
  }
}

/** IPv6 has no broadcast address that the plugin would skip, so pods start above the probes' addresses. */
function allocatedRange(subnet: string): { subnet: string; rangeStart?: string } {
  if (familyOfText(subnet) === 'IPv4') return { subnet }
  return { subnet, rangeStart: formatAddress(addressAt(parseCidr(subnet), 0x100n)) }
}

/** The plugins that an administrator or an add-on, such as Istio, has appended to the file. */
function chainedPlugins(path: string, own: readonly { type: string }[]): object[] {
  try {
    const { plugins } = JSON.parse(readFileSync(path, 'utf8')) as { plugins: { type: string }[] }
    return plugins.filter(({ type }) => !own.some((plugin) => plugin.type === type))
  } catch {
    // The file is missing or damaged, and is written anew.
    return []
  }
}

/** Writes the configuration in one step: the runtime watches the directory. */
export function writeCniConfiguration(options: CniConfigurationOptions): void {
  mkdirSync(options.directory, { recursive: true, mode: 0o700 })
  mkdirSync(options.stateDirectory, { recursive: true, mode: 0o700 })
  const path = join(options.directory, fileName)
  const own = cniConfiguration(options)
  const configuration = { ...own, plugins: [...own.plugins, ...chainedPlugins(path, own.plugins)] }
  writeAtomicallySync(path, `${JSON.stringify(configuration, null, 2)}\n`, { sync: 'content' })
}

export function removeCniConfiguration(directory: string): void {
  rmSync(join(directory, fileName), { force: true })
}
