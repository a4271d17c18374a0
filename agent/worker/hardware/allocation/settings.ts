/** How a node offers its hardware to pods. flags.ts parses these settings from the command line. */

export const topologyPolicies = ['none', 'best-effort', 'restricted', 'single-numa-node'] as const
export const cpuOptions = ['full-pcpus-only', 'strict-cpu-reservation'] as const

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
