import type { ObjectCheck } from '../../../../api/object/object-check.ts'
import { autonomyLabel } from '../../../../api/object/site.ts'
import { namespaces } from '../../../../api/schema/generated/resources.ts'
import { metadataSettings } from '../../../framework/settings-checks.ts'

export const settingsChecks = (): ObjectCheck[] => [
  metadataSettings([namespaces], 'labels', {
    [autonomyLabel]: (value) => (value === 'site' ? [] : ['this value has no effect: the only valid value is "site"']),
  }),
]
