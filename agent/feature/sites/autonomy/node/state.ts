import { autonomyLabel } from '../../../../../api/object/site.ts'
import { namespaces } from '../../../../../api/schema/generated/resources.ts'
import { metadataSettings } from '../../../../framework/settings-checks.ts'
import type { Declaration } from '../../../../framework/state/declaration.ts'

export const state = (): Declaration[] => [
  { kind: 'keys', prefix: 'branch/', about: 'The progress of merges, and their conflicts.' },
  metadataSettings([namespaces], 'labels', {
    [autonomyLabel]: (value) => (value === 'site' ? [] : ['this value has no effect: the only valid value is "site"']),
  }),
]
