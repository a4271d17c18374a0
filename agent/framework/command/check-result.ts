import type { RequirementResult } from '../feature.ts'

export const ok = (item: string, found: string): RequirementResult => ({ item, state: 'ok', found, cost: '' })
export const degraded = (item: string, found: string, cost: string): RequirementResult => ({
  item,
  state: 'lack',
  found,
  cost,
})
export const fail = (item: string, found: string, cost: string): RequirementResult => ({
  item,
  state: 'fail',
  found,
  cost,
})
