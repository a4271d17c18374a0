import { sumOfAmounts } from '../../api/schema/form.ts'

/** Parses whole seconds, minutes, hours and days, such as `90s`, `7d` or `1h30m`. Returns undefined for any other form. */
export function flagDurationMs(text: string): number | undefined {
  const nanos = sumOfAmounts(text, /(\d+)([smhd])/y)
  return nanos && Math.round(nanos / 1e9) * 1000
}

/** For settings of the cluster. Accepts one unit only, because a node of the previous release would use the default instead of `1h30m`. */
export const durationMs = (text: string): number | undefined =>
  /^\d+\D$/.test(text) ? flagDurationMs(text) : undefined
