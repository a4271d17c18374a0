import type { Invariant } from '../contracts.ts'

/** Following an incident's remedy loses no write that the application still had, and no later write. */
export const invariant: Invariant = ({ ledgers, round }) =>
  ledgers.flatMap(({ pvc, missing }) => {
    const before = round.beforeRemedy.get(pvc)
    const lost = missing.filter(({ id, sentMs }) => before && (before.ids.has(id) || sentMs > before.atMs))
    return lost.length > 0 ? `${pvc} lost ${lost.length} writes after the administrator followed the remedy` : []
  })
