/** Which package brings DRBD to a host. It is always a metapackage, so that the next kernel gets the module too. Pure. */
import { parseEnv } from 'node:util'

export interface Distribution {
  /** The text of /etc/os-release. */
  osRelease: string
  /** As `uname -r` prints it. */
  kernel: string
}

/** Later kernels of these releases come from the hardware enablement (HWE) packages. */
const firstUbuntuKernels: Record<string, string> = { '22.04': '5.15.', '24.04': '6.8.' }

/** Undefined for other distributions, and for a board vendor's kernel, whose replacement might not boot. */
export function drbdPackage({ osRelease, kernel }: Distribution): string | undefined {
  const { ID: id, VERSION_ID: version = '' } = parseEnv(osRelease)
  if (id === 'debian' || id === 'raspbian') {
    // Raspberry Pi OS calls itself Debian.
    const flavour = /-(rpi-v8|rpi-2712|amd64|arm64)$/.exec(kernel)?.[1]
    return flavour && `linux-image-${flavour}`
  }
  const flavour = /-(generic|kvm|raspi|aws|azure|gcp)$/.exec(kernel)?.[1]
  if (id !== 'ubuntu' || !flavour) return undefined
  if (flavour === 'generic' || flavour === 'kvm')
    return `linux-image-generic${kernel.startsWith(firstUbuntuKernels[version] ?? '') ? '' : `-hwe-${version}`}`
  const hasExtraModules = version < (flavour === 'raspi' ? '24.04' : '25.10')
  return `linux-${hasExtraModules ? 'modules-extra' : 'image'}-${flavour}`
}
