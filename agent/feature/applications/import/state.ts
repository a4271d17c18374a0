import type { Declaration } from '../../../framework/state/declaration.ts'
import { configMap } from '../../../framework/state/objects.ts'

export const state = (): Declaration[] => [
  configMap('skein-import-NAME', {
    isManaged: true,
    about: 'The progress of an [import](../tasks/migrate.md#before-you-import-a-cluster).',
  }),
]
