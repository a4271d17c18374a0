/** The one restart of a volume's pods that puts the mirror below their filesystem. */
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'

/** The holder does nothing else while the pods stop. */
export const maxGraceMs = 300_000

/** A Job's pod would fail instead of restarting. */
export const survivesRestart = ({ spec }: Pod): boolean => (spec?.restartPolicy ?? 'Always') === 'Always'
