import type { NodeId } from '../raft/entry.ts'

/** The state above the log, where it can be had from a peer. */
export interface AdoptedState {
  /** Operations that it has applied; undefined when there is none, or none that can be read. */
  applied(): Promise<number | undefined>
  /** The blocks that hold its current values. Without one of them the state cannot be opened. */
  required(): Promise<readonly number[]>
  /** Blocks before those that its history shows, the most wanted first. */
  wanted(): Promise<readonly number[]>
  /**
   * Makes a peer's state this node's own, the subscriber's too, durably, and says how many operations it has applied;
   * undefined when a peer has all operations from `has` on, which are enough. `has` undefined: there is no state here.
   * Throws, and changes nothing, if the peer's state has applied fewer operations than `minApplied`.
   */
  adopt(leader: NodeId | null, has: number | undefined, minApplied?: number): Promise<number | undefined>
}
