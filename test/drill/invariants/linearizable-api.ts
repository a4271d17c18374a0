import { checkLinearizable } from '../../../mesh/raft/test/simulator/linearizability.ts'
import type { Invariant } from '../contracts.ts'

/** The reads and writes of a ConfigMap through all servers have one order. A restore or recovery begins a new history. */
export const invariant: Invariant = ({
  clients: {
    register: { history },
  },
  round,
}) => {
  if (round.isRestored) return []
  const { verdict } = checkLinearizable(history)
  return verdict === 'linearizable' ? [] : [`${verdict}: ${JSON.stringify(history.slice(-200))}`]
}
