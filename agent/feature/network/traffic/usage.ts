/** `other` is the server's remaining traffic: other programs, and pods in the host network. */
export const purposes = ['control', 'pods', 'images', 'backups', 'other'] as const
export type Purpose = (typeof purposes)[number]

/** Today and a full month before it. */
export const maxDays = 32

/** Bytes on the wire, Ethernet headers included. */
export interface Transferred {
  sentBytes: number
  receivedBytes: number
}

export type Usage = Record<Purpose, Transferred>

export interface DayUsage extends Usage {
  /** `2030-01-31`, in UTC by cluster time. */
  date: string
}

/** A node's traffic outside its local network. */
export interface NodeTraffic {
  node: string
  /** Newest first, starting with today. Days on which the node did not run are missing. */
  days: DayUsage[]
  budgetBytes?: number
  /** Why the traffic cannot be counted, or why the node did not respond. */
  error?: string
}

export const sumOf = ({ sentBytes, receivedBytes }: Transferred): number => sentBytes + receivedBytes

export const totalOf = (usage: Usage): number => purposes.reduce((sum, purpose) => sum + sumOf(usage[purpose]), 0)

export function emptyUsage(): Usage {
  return Object.fromEntries(purposes.map((purpose) => [purpose, { sentBytes: 0, receivedBytes: 0 }])) as Usage
}

export function addUsage(sum: Usage, more: Usage): void {
  for (const purpose of purposes) {
    sum[purpose].sentBytes += more[purpose].sentBytes
    sum[purpose].receivedBytes += more[purpose].receivedBytes
  }
}

export const megabytesText = (bytes: number): string => (bytes / 1e6).toFixed(1)
