import type { ComponentInterfaces } from './component-interfaces.ts'
import {
  type Configuration,
  type ConfigurationTarget,
  claimablePairing,
  encodeConfiguration,
  type Fork,
  firstStep,
  isJoint,
  isVoter,
  leaveJoint,
  membersOf,
  type Pairing,
} from './configuration.ts'
import type { Entry, Index, NodeId } from './entry.ts'
import { Refusal } from './refusal.ts'

/** Changes of who takes part, one at a time, voters by way of a joint configuration (section 6). */
export class ConfigurationChanges {
  readonly #components: ComponentInterfaces

  constructor(components: ComponentInterfaces) {
    this.#components = components
  }

  /** A change is on its way: its entry is not committed, or the joint configuration is not left. */
  get isPending(): boolean {
    const { membership, commit } = this.#components.state
    return membership.index > commit || isJoint(membership.current)
  }

  propose(target: ConfigurationTarget): Entry | Refusal {
    const { state } = this.#components
    if (this.isPending) return new Refusal('ChangePending', 'another change of the configuration is not finished')
    if (state.log.term(state.commit) !== state.term) {
      return new Refusal('NotReady', 'this leader has not committed an entry of its own term yet')
    }
    try {
      return this.#append(firstStep(state.membership.current, target, state.log.lastIndex + 1))
    } catch (error) {
      return new Refusal('InvalidConfiguration', (error as Error).message)
    }
  }

  /** See `Raft.takeOver`. The partner cannot win a term without this node, so no other entry has the next term. */
  takeOver(granted: Pairing, fork?: Fork): boolean {
    const { state, election } = this.#components
    const { current } = state.membership
    const pairing = claimablePairing(current, state.id)
    if (pairing?.id !== granted.id || pairing.arbiter !== granted.arbiter) return false
    election.becomeFollower(state.term + 1, null)
    const learners = membersOf(current).filter((id) => id !== state.id)
    const data = encodeConfiguration({ voters: [state.id], outgoing: [], learners, fork: fork ?? current.fork })
    const entry: Entry = { index: state.log.lastIndex + 1, term: state.term, kind: 'configuration', data }
    state.log.append([entry])
    state.membership.append([entry])
    election.campaign(false)
    return true
  }

  /** Called by a leader at commits. */
  onCommit(): void {
    const { state, election, transfer } = this.#components
    const { current, index } = state.membership
    if (index > state.commit) return
    if (isJoint(current)) {
      this.#append(leaveJoint(current))
    } else if (!isVoter(current, state.id)) {
      // The last it does is to say who may go on, so that nobody waits for an election timeout.
      transfer.handOver()
      election.becomeFollower(state.term, null)
    }
  }

  /**
   * Called by a leader for a member that has the log up to `match` and does not consider itself a voter. If it is one, it got the
   * configuration's index from a peer, without the configuration, and would never campaign.
   */
  repeatIfMissed(id: NodeId, match: Index): void {
    const { state, transfer } = this.#components
    // A new entry would cost the transfer's target its election. The next leader repeats the configuration instead.
    if (transfer.isUnderWay && transfer.target !== id) return
    const { current, index } = state.membership
    if (match >= index && isVoter(current, id)) this.#append(current)
  }

  #append(configuration: Configuration): Entry {
    const { state, election, replication } = this.#components
    const entry = replication.append('configuration', encodeConfiguration(configuration))
    state.membership.append([entry])
    election.syncProgress()
    return entry
  }
}
