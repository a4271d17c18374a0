import type { DamageStatus } from '../../../mesh/log/operations/stored-damage.ts'
import type { Warning } from '../../framework/warning.ts'
import { dataDamaged, dataRepaired } from './warnings.ts'

/** A repair is reported for this long, because the disk that caused it may be failing. */
const repairShownMs = 24 * 3600_000

export function damageWarnings({ unrepaired, newest }: DamageStatus, lacksSpace = () => false): Warning[] {
  if (newest === undefined) return []
  if (unrepaired > 0) return [dataDamaged(newest.file, lacksSpace())]
  return newest.ageMs < repairShownMs ? [dataRepaired(newest.file)] : []
}
