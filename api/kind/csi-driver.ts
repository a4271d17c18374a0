import { isEqualJson } from '../object/json-value.ts'
import type { Strategy } from '../resource/definition.ts'

/** Its generation counts changes alone: a new one has none. Upstream: csiDriverStrategy. */
export const csiDriverStrategy: Strategy = {
  prepareForUpdate(driver, current) {
    if (isEqualJson(driver.spec, current.spec)) return
    driver.metadata.generation = (current.metadata.generation ?? 0) + 1
  },
}
