import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { uidOf } from '../../../control/object/meta.ts'
import type { Hold, PodGate } from '../../../framework/state/pod-gates.ts'
import { quorumRemedy } from './warnings.ts'

type Verdict = GateFacts | 'banned' | undefined

interface GateFacts {
  /** See `OwnServer.isRunnable`. */
  isRunnable: boolean
  hasFreezer: boolean
  lacksQuorum: boolean
  isReplaced: boolean
}

/** Lets a container of a guarded pod start only after the site log has confirmed the pod and the guard has taken it over. */
export class FencingGate implements PodGate {
  readonly #held = new Map<string, { pod: Pod; isRunning: boolean; hold: Hold }>()

  /** @param factsOf returns undefined for a pod that needs no guard */
  constructor(
    readonly onHold: () => void,
    readonly factsOf: (pod: Pod) => Verdict,
  ) {}

  hold(pod: Pod, isRunning: boolean): Hold | undefined {
    const hold = holdOf(this.factsOf(pod), isRunning)
    if (hold === undefined) return undefined
    this.#held.set(uidOf(pod), { pod, isRunning, hold })
    this.onHold()
    return hold
  }

  get isHolding(): boolean {
    return this.#held.size > 0
  }

  /** Whether the held pods must ask again. */
  hasChanged(): boolean {
    const hasChanged = [...this.#held.values()].some(
      ({ pod, isRunning, hold }) => holdOf(this.factsOf(pod), isRunning)?.message !== hold.message,
    )
    if (hasChanged) this.#held.clear()
    return hasChanged
  }
}

function holdOf(facts: Verdict, isRunning: boolean): Hold | undefined {
  if (facts === undefined) return undefined
  const hold = (message: string): Hold => ({ reason: 'WaitingForSite', message })
  if (facts === 'banned')
    return hold(
      'this pod may have been replaced while its node was isolated from its site: waiting until the cluster confirms it',
    )
  if (isRunning && !facts.hasFreezer)
    return { reason: 'CannotFence', message: 'the kernel has no cgroup freezer: enable it, or upgrade the kernel' }
  if (facts.isRunnable) return undefined
  if (facts.lacksQuorum) return hold(`the site has no quorum, and another server may run this pod: ${quorumRemedy}`)
  if (facts.isReplaced) return hold("the site has given this pod's ordinal or volume to another pod or server")
  return hold('waiting until the site has confirmed this pod and its guard runs')
}
