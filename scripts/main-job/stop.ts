/** Removes the demo's cluster, at whatever point it was interrupted. */

import { Lab } from '../../test/lab/lab.ts'

export const labName = 'quickstart'

if (import.meta.main) await Lab.removeLeft(labName)
