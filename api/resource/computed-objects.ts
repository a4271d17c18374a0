import type { ApiObject } from '../object/object.ts'
import type { Selection } from './selection/filter.ts'
import type { Yielder } from './yielder.ts'

/** Objects of a kind that is computed for each request and not stored. */
export interface ComputedObjects {
  /** Rejects with NotFound. */
  get(namespace: string, name: string): Promise<ApiObject>
  /** In the order of their names. */
  list(selection: Selection, yielder?: Yielder): Promise<ApiObject[]>
}
