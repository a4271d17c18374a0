import { warningKey, warningName } from '../../../framework/warning.ts'
import type { Observation } from './incident/observation.ts'
import type { Loss } from './shared/health.ts'

/** The losses that nobody has acknowledged, newest first. Pure. */
export function lossesOf({ symptoms, acknowledged }: Observation): Loss[] {
  return symptoms
    .flatMap(({ id, warning: { code, subject, text, remedy, loss } }): Loss[] => {
      if (!loss || acknowledged.has(warningKey(id))) return []
      const { volume, from, until, server, advice, diverged } = loss
      return [{ id: warningName(id), code, subject, volume, from, until, server, advice, diverged, text, remedy }]
    })
    .sort((a, b) => (b.until ?? '').localeCompare(a.until ?? ''))
}
