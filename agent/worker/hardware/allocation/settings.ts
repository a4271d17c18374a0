/** How a node offers its hardware to pods. flags.ts parses these settings from the command line. */

export const topologyPolicies = ['none', 'best-effort', 'restricted', 'single-numa-node'] as const
export const cpuOptions = ['full-pcpus-only', 'strict-cpu-reservation'] as const

/** A custom name for a device, matched by its device file or its USB identifiers. */
export type DeviceRule = { name: string; path: string } | { name: string; model: string; serial?: string }

export interface HardwareSettings {
  deviceRules: DeviceRule[]
  /** Whether devices that match no rule are advertised too. */
  offersFoundDevices: boolean
  hasLimitedSwap: boolean
  pinsCpus: boolean
  cpuOptions: (typeof cpuOptions)[number][]
  /** Never allocated exclusively to a container. */
  reservedCpus: number[]
  pinsMemory: boolean
  topologyPolicy: (typeof topologyPolicies)[number]
  topologyScope: 'container' | 'pod'
}

/** Parses the kernel's CPU list format, such as `0-2,5`; undefined if the text is invalid. */
export function parseNumberList(text: string): number[] | undefined {
  const numbers = new Set<number>()
  for (const range of text === '' ? [] : text.split(',')) {
    const [, first, last = first] = /^(\d{1,4})(?:-(\d{1,4}))?$/.exec(range.trim()) ?? []
    if (first === undefined || Number(last) < Number(first)) return undefined
    for (let number = Number(first); number <= Number(last); number++) numbers.add(number)
  }
  return [...numbers]
}
