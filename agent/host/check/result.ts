/** One line of `skein check`. */
export interface RequirementResult {
  /** What was checked, such as `cgroups`. */
  item: string
  /** `ok`: present. `lack`: missing, and Skein works with the limitation in `cost`. `fail`: Skein cannot work here. */
  state: 'ok' | 'lack' | 'fail'
  /** What was found. */
  found: string
  /** The consequence of a missing requirement. Empty if there is none. */
  cost: string
}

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
