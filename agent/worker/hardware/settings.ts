/** What whoever runs a node says of its hardware. Names and values are the kubelet's, where it has such. */

const topologyPolicies = ['none', 'best-effort', 'restricted', 'single-numa-node'] as const
const cpuOptions = ['full-pcpus-only', 'strict-cpu-reservation'] as const

/** A name of one's own for a device: by its file, or by what it says on USB. */
export type DeviceRule = { name: string; path: string } | { name: string; model: string; serial?: string }

export interface HardwareSettings {
  deviceRules: DeviceRule[]
  /** Also those that no rule names. */
  offersFoundDevices: boolean
  hasLimitedSwap: boolean
  pinsCpus: boolean
  cpuOptions: (typeof cpuOptions)[number][]
  /** Never any container's own. */
  reservedCpus: number[]
  pinsMemory: boolean
  topologyPolicy: (typeof topologyPolicies)[number]
  topologyScope: 'container' | 'pod'
}

export interface HardwareFlags {
  device?: string[]
  offerDevices?: string
  swapBehavior?: string
  cpuManagerPolicy?: string
  cpuManagerPolicyOptions?: string
  reservedCpus?: string
  memoryManagerPolicy?: string
  topologyManagerPolicy?: string
  topologyManagerScope?: string
}

/** Throws an Error that names the flag and what is expected. */
export function hardwareSettings(flags: HardwareFlags): HardwareSettings {
  const pinsCpus = oneOf('--cpu-manager-policy', flags.cpuManagerPolicy, ['none', 'static']) === 'static'
  const options = flags.cpuManagerPolicyOptions?.split(',').filter((text) => !/=false$/i.test(text)) ?? []
  if (options.length > 0 && !pinsCpus) throw new Error('--cpu-manager-policy-options need --cpu-manager-policy static')
  const reservedCpus = parseNumberList(flags.reservedCpus ?? (pinsCpus ? '0' : ''))
  if (!reservedCpus || (pinsCpus && reservedCpus.length === 0)) {
    throw new Error(`--reserved-cpus ${flags.reservedCpus}: expected numbers of processors, such as 0 or 0-1,8`)
  }
  return {
    pinsCpus,
    reservedCpus,
    deviceRules: (flags.device ?? []).map(deviceRule),
    offersFoundDevices: oneOf('--offer-devices', flags.offerDevices, ['found', 'named']) === 'found',
    hasLimitedSwap: oneOf('--swap-behavior', flags.swapBehavior, ['NoSwap', 'LimitedSwap']) === 'LimitedSwap',
    cpuOptions: options.map((text) => oneOf('--cpu-manager-policy-options', text.replace(/=true$/i, ''), cpuOptions)),
    pinsMemory: oneOf('--memory-manager-policy', flags.memoryManagerPolicy, ['None', 'Static']) === 'Static',
    topologyPolicy: oneOf('--topology-manager-policy', flags.topologyManagerPolicy, topologyPolicies),
    topologyScope: oneOf('--topology-manager-scope', flags.topologyManagerScope, ['container', 'pod']),
  }
}

/** The first word is the default. */
function oneOf<const T extends string>(flag: string, text: string | undefined, words: readonly T[]): T {
  const found = words.find((word) => text === undefined || word.toLowerCase() === text.trim().toLowerCase())
  if (found === undefined) throw new Error(`${flag} ${text}: expected ${words.join(' or ')}`)
  return found
}

function deviceRule(text: string): DeviceRule {
  const [, word = '', what = ''] = /^([a-z0-9][-a-z0-9]*)=(.+)$/i.exec(text) ?? []
  const name = word.length <= 63 && !word.endsWith('-') && word
  if (name && what.startsWith('/dev/')) return { name, path: what }
  const [, vendor, product, serial] = /^([0-9a-f]{4}):([0-9a-f]{4})(?::(.+))?$/i.exec(what) ?? []
  if (name && vendor) return { name, model: `${vendor}-${product}`.toLowerCase(), serial }
  throw new Error(`--device ${text}: expected NAME=/dev/FILE or NAME=VENDOR:PRODUCT[:SERIAL], such as scale=0403:6001`)
}

/** `0-2,5`, as the kernel lists processors; undefined for another text. */
export function parseNumberList(text: string): number[] | undefined {
  const numbers = new Set<number>()
  for (const range of text === '' ? [] : text.split(',')) {
    const [, first, last = first] = /^(\d{1,4})(?:-(\d{1,4}))?$/.exec(range.trim()) ?? []
    if (first === undefined || Number(last) < Number(first)) return undefined
    for (let number = Number(first); number <= Number(last); number++) numbers.add(number)
  }
  return [...numbers]
}
