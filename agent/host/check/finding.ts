/** One line of `skein check`. */
export interface Finding {
  /** What was checked, such as `cgroups`. */
  item: string
  /** `ok`: present. `lack`: missing, and Skein works with the limitation in `cost`. `fail`: Skein cannot work here. */
  state: 'ok' | 'lack' | 'fail'
  /** What was found. */
  found: string
  /** The consequence of a missing requirement. Empty if there is none. */
  cost: string
}

export const ok = (item: string, found: string): Finding => ({ item, state: 'ok', found, cost: '' })
export const lack = (item: string, found: string, cost: string): Finding => ({ item, state: 'lack', found, cost })
export const fail = (item: string, found: string, cost: string): Finding => ({ item, state: 'fail', found, cost })
