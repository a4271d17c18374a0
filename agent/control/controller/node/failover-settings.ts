import type { ConfigMap } from '../../../../api/schema/generated/types/core-v1.ts'
import { durationMs } from '../../../framework/duration.ts'
import { SettingsSchema, settingsNamespace } from '../../../framework/settings.ts'

/** A new cluster is created with this ConfigMap. An upgraded cluster lacks it, and so behaves as before. */
export const failoverConfigMap = 'skein-failover'
export const failoverConfigMapKey = `${settingsNamespace}/${failoverConfigMap}`

/** What admission gives to pods that have no toleration of their own. */
export const defaultTolerationSeconds = 300
const maxTolerationMs = 365 * 24 * 3600_000

export const failoverSchema = new SettingsSchema({
  keys: {
    enabled: {
      default: 'false',
      parse: (text, reject) =>
        text === 'true' || text === 'false' ? text === 'true' : reject('expected true or false'),
    },
    loneNodeToleration: {
      default: '5m',
      parse(text, reject) {
        const ms = durationMs(text)
        return ms !== undefined && ms <= maxTolerationMs
          ? ms
          : reject('expected a duration from 0s to 365d, such as 30s, 10m or 12h')
      },
    },
  },
})

export interface FailoverSettings {
  /** Fast failover applies in all namespaces, and not only in autonomous ones. */
  isEnabled: boolean
  /** Replaces the default toleration on an unreachable node that is alone in its site. */
  loneNodeTolerationMs: number
}

/** An invalid value, which an earlier release may have stored, counts as the default. */
export function failoverSettings(configMap: ConfigMap | undefined): FailoverSettings {
  const { enabled = false, loneNodeToleration } = failoverSchema.inspect(configMap?.data).values
  return { isEnabled: enabled, loneNodeTolerationMs: loneNodeToleration ?? defaultTolerationSeconds * 1000 }
}
