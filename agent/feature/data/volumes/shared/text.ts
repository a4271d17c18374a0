import { sizeText } from '../../../../../api/schema/size-text.ts'
import type { CopySummary, VolumeSummary } from './summary.ts'

/** In the units of a PVC's size. */
export const bytesText = (bytes: number): string => sizeText(bytes, 'quantity')

/** Rounds up, so that a loss is never understated. */
export function periodText(seconds: number): string {
  if (seconds < 120) return `${Math.ceil(seconds)}s`
  if (seconds < 7200) return `${Math.ceil(seconds / 60)}m`
  return seconds < 172_800 ? `${Math.ceil(seconds / 3600)}h` : `${Math.ceil(seconds / 86_400)}d`
}

export function remainingText(remainingMs: number): string {
  const hours = Math.round(remainingMs / 3_600_000)
  return `${Math.floor(hours / 24)}d${hours % 24}h`
}

export function usageText({ usedBytes, sizeBytes }: VolumeSummary): string {
  return `${usedBytes === undefined ? '-' : bytesText(usedBytes)}/${bytesText(sizeBytes)}`
}

/** Empty unless the snapshots take noticeable space. */
export const snapshotsText = (bytes = 0): string => (bytes < 2 ** 20 ? '' : `, and ${bytesText(bytes)} in snapshots`)

export function copyStateText({ state, lagSeconds = 0, transfer }: CopySummary): string {
  const text = state === 'behind' ? `${periodText(lagSeconds)} behind` : state
  if (!transfer) return text
  const { percent, sentBytes = 0 } = transfer
  return `${text}, ${percent === undefined ? bytesText(sentBytes) : `${Math.floor(percent)}%`} sent`
}

export function copyText(copy: CopySummary): string {
  return `${copy.node} (${copy.role === 'copy' ? '' : `${copy.role}, `}${copyStateText(copy)})`
}
