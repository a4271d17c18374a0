import { normalized, type Score } from '../score/score.ts'
import { type Filter, unresolvable } from './filter.ts'

const name = 'DynamicResources'
const maxAlternatives = 8

/** As in Kubernetes, nobody is preempted for the devices of a claim. */
export const dynamicResources: Filter = {
  name,
  prepare(pod, snapshot) {
    const needs = snapshot.deviceNeeds?.(pod)
    if (!needs) return undefined
    if (needs.refusal !== undefined) return { reason: needs.refusal }
    return (node) => {
      const choice = needs.on(node)
      if (typeof choice !== 'string') return undefined
      return { ...unresolvable(choice), isFatal: needs.isFatalOn(node) }
    }
  },
}

/** Nodes that have what `firstAvailable` names first. */
export const preferredDevices: Score = {
  name,
  weight: 2,
  scores(pod, nodes, snapshot) {
    const needs = snapshot.deviceNeeds?.(pod)
    if (!needs) return undefined
    const points = nodes.map((node) => {
      const choice = needs.on(node)
      const wishes = new Set(typeof choice === 'string' ? [] : choice.grants.map(({ wish }) => wish))
      return [...wishes].reduce((sum, wish) => sum + (wish.name.includes('/') ? maxAlternatives - wish.rank : 0), 0)
    })
    return normalized(points, false)
  },
}
