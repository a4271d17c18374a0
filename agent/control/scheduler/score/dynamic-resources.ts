import { normalized, type Score } from './score.ts'

const maxAlternatives = 8

/** Prefers nodes that satisfy the earlier alternatives of `firstAvailable`. */
export const preferredDevices: Score = {
  name: 'DynamicResources',
  weight: 2,
  scores(pod, nodes, snapshot) {
    const needs = snapshot.deviceNeeds?.(pod)
    if (!needs) return undefined
    const points = nodes.map((node) => {
      const choice = needs.on(node)
      const alternatives = new Set(
        typeof choice === 'string' ? [] : choice.grants.map(({ alternative }) => alternative),
      )
      return [...alternatives].reduce(
        (sum, alternative) => sum + (alternative.name.includes('/') ? maxAlternatives - alternative.rank : 0),
        0,
      )
    })
    return normalized(points, false)
  },
}
