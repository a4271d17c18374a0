import { failoverConfigMap, failoverSchema } from '../../../control/controller/node/failover-settings.ts'
import type { Declaration } from '../../../framework/state/declaration.ts'
import { configMapSettings } from '../../../framework/state/objects.ts'

export const state = (): Declaration[] => [
  configMapSettings(failoverConfigMap, failoverSchema, {
    about: 'Configures [failover](../tasks/failover.md). `skein failover` writes this object.',
    // A new cluster would otherwise start with another value.
    exportedData: (data) => ({ enabled: 'false', ...data }),
    keys: {
      enabled: 'Whether fast failover applies outside autonomous namespaces. A new cluster starts with `true`.',
      loneNodeToleration:
        'Replaces the default toleration on an unreachable node that is alone in its site, from `0s` to `365d`.',
    },
  }),
]
