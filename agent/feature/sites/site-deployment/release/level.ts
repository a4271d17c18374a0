import { guardGrantsLevel } from '../../../../../mesh/log/codec/feature-level.ts'
import { levelUse } from '../../../../framework/state/declaration.ts'

/** A leader of release 0.4.0 would turn such values into text, and ignore the revision. */
export const typedValuesUse = levelUse(guardGrantsLevel, "a SiteStack's revision, or a number or boolean as a value")
