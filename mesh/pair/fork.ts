import type { Fork } from '../raft/configuration.ts'

/** Undefined unless both servers continued the same pairing alone. Then the former leader's log wins. */
export function compareForks(own: Fork | undefined, theirs: Fork | undefined): 'wins' | 'loses' | undefined {
  if (!own || own.pairing !== theirs?.pairing || own.by === theirs.by) return undefined
  return (own.wasLeader === theirs.wasLeader ? own.by < theirs.by : own.wasLeader) ? 'wins' : 'loses'
}
