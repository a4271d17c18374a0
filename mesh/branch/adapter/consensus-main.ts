import { missedPulseMs } from '../../clock/mesh-timing.ts'
import type { Consensus } from '../../consensus/consensus.ts'
import { votersOf } from '../../raft/configuration.ts'
import { StoreError } from '../../store/store.ts'
import type { Main } from '../options.ts'

/** Raft keeps every read until a leader responds, so during a long cut only its own probes look for the leader. */
const maxReadingSilenceMs = 60_000

/** Main on a real node. The log must be open. */
export function consensusMain(consensus: Consensus, store: Main['store']): Main {
  return {
    store,
    async probe() {
      if (consensus.leaderSilenceMs > maxReadingSilenceMs) throw new StoreError('NoQuorum', 'no leader is heard')
      await consensus.log.readIndex()
    },
    sync: () => consensus.log.flush(),
    silenceMs: () => consensus.leaderSilenceMs,
    isOnlyVoter() {
      const { role, configuration } = consensus.status
      return role === 'leader' && votersOf(configuration).length === 1
    },
    onOverdue: (listener) =>
      consensus.onCheck(() => {
        if (consensus.leadership.leader === null || consensus.leaderSilenceMs > missedPulseMs) listener()
      }),
  }
}
