import type { Declaration } from '../../../framework/state/declaration.ts'
import { secret } from '../../../framework/state/objects.ts'
import { recordType } from './shared/summary.ts'

export const state = (): Declaration[] => [
  secret('skein-manifest-NAME', {
    type: recordType,
    isManaged: true,
    about: 'The record of an [auto-applied file](../tasks/helm.md#apply-manifests-automatically).',
  }),
]
