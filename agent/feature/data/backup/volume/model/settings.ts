import { persistentvolumeclaims, pods } from '../../../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../../../api/schema/generated/types/core-v1.ts'
import { parseQuantity, quantityValue } from '../../../../../../api/schema/quantity.ts'
import { SettingsSchema } from '../../../../../framework/settings.ts'
import { type MetadataRule, metadataSettings } from '../../../../../framework/settings-checks.ts'
import type { Declaration } from '../../../../../framework/state/declaration.ts'
import { backupAnnotation } from '../../shared/volume.ts'
import { podAnnotations, podPolicy } from './pod-policy.ts'

export interface VolumeSettings {
  /** Undefined until an administrator has decided. */
  enabled?: boolean
  /** Bytes per second. */
  rate?: number
}

export const settingsSchema = new SettingsSchema({
  keys: {
    enabled: {
      parse: (text, reject) => (['true', 'false'].includes(text) ? text === 'true' : reject('expected true or false')),
    },
    rate: {
      parse(text, reject) {
        if (text === 'none') return undefined
        const rate = parseQuantity(text) ? quantityValue(text) : 0
        return rate >= 20_000 ? rate : reject('expected none, or at least 20k bytes per second, such as 500k or 2M')
      },
    },
  },
})

const podRule =
  (name: string): MetadataRule =>
  (value, pod) => {
    try {
      podPolicy({ ...(pod as Pod), metadata: { annotations: { [name]: value } } })
      return []
    } catch (error) {
      return [(error as Error).message]
    }
  }

export const state = (): Declaration[] => [
  metadataSettings([persistentvolumeclaims], 'annotations', {
    [backupAnnotation]: (value) => (['true', 'false'].includes(value) ? [] : ['expected "true" or "false"']),
  }),
  metadataSettings(
    [pods],
    'annotations',
    Object.fromEntries(Object.values(podAnnotations).map((name) => [name, podRule(name)])),
  ),
]
