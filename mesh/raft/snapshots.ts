import type { ComponentInterfaces } from './component-interfaces.ts'
import type { NodeId } from './entry.ts'
import type { InstallSnapshot, SnapshotMetadata } from './message.ts'
import type { Progress } from './progress.ts'

/**
 * InstallSnapshot (section 7), in one message without bytes: it names a state, which the receiver's driver gets from any
 * peer before the log begins anew behind it.
 */
export class Snapshots {
  readonly #components: ComponentInterfaces

  constructor(components: ComponentInterfaces) {
    this.#components = components
  }

  /** Leader: this node needs entries that the log no longer has. */
  start(to: NodeId, progress: Progress): void {
    progress.state = 'snapshot'
    progress.inflight.clear()
    const { state } = this.#components
    this.#send(to, progress, state.snapshotAt(state.applied)!)
  }

  /** Leader: what is not answered for an election timeout is said again; to get a large state takes longer. */
  tick(): void {
    const { state } = this.#components
    for (const [id, progress] of state.supplied) {
      const { snapshot } = progress
      if (snapshot === undefined || state.now - progress.snapshotAt < state.limits.electionTicks) continue
      if (progress.isActive) this.#send(id, progress, snapshot)
    }
  }

  onInstall({ from, snapshot }: InstallSnapshot): void {
    const { state, follower } = this.#components
    follower.hears(from)
    if (snapshot.index <= state.commit || state.log.matches(snapshot)) follower.advanceCommit(snapshot.index)
    else state.install(snapshot)
    follower.acknowledge(from, snapshot.index)
  }

  #send(to: NodeId, progress: Progress, snapshot: SnapshotMetadata): void {
    progress.snapshot = snapshot
    progress.snapshotAt = this.#components.state.now
    this.#components.state.free({ type: 'install-snapshot', to, snapshot })
  }
}
