import { sizeText } from '../../../../../api/schema/size-text.ts'

export const usageGroup = 'usage.skein.local'
export const stepMs = 300_000
export const spanMs = 86_400_000

/** CPU is in cores, `received`, `sent` and `written` are in bytes per second, and the others are in bytes. */
export const measures = [
  'cpu',
  'memory',
  'disk',
  'written',
  'received',
  'sent',
  'cpuCapacity',
  'memoryCapacity',
  'diskCapacity',
] as const
export type Measure = (typeof measures)[number]
export type Values = Partial<Record<Measure, number>>

export interface Series {
  /** The start of each five-minute step that was measured, in milliseconds since 1970. */
  times: number[]
  /** The average in each of those steps. */
  values: Partial<Record<Measure, number[]>>
}

export interface Usage extends Series {
  /** The cluster's time at the query. */
  nowMs: number
  /** Nodes that are unreachable or starting. Their share is not included. */
  missingNodes: number
}

export function valueText(measure: Measure, value: number): string {
  if (measure === 'cpu') return value < 1 ? `${Math.round(value * 1000)}m` : `${Number(value.toFixed(2))} cores`
  const size = sizeText(value, 'binary')
  return measure === 'memory' || measure === 'disk' ? size : `${size}/s`
}
