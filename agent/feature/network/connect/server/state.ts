import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { clusterrolebindings, rolebindings } from '../../../../../api/schema/generated/resources.ts'
import { SettingsSchema, safeguardsConfigMap } from '../../../../framework/settings.ts'
import { type Declaration, settingsOfKind } from '../../../../framework/state/declaration.ts'
import { configMapSettings } from '../../../../framework/state/objects.ts'
import type { StoreKeys } from '../../../../framework/state/store-keys.ts'

export const profileKeys: StoreKeys = {
  kind: 'keys',
  prefix: 'connect/profiles/',
  about: 'The profiles of `skein connect`.',
}

/** The bindings that `skein user add` has created. */
const ofUsers = <T extends KubernetesObject>(binding: T): T | undefined =>
  binding.metadata?.name?.startsWith('skein:user:') ? binding : undefined

export const safeguardsSchema = new SettingsSchema({
  keys: {
    enabled: {
      default: 'false',
      parse: (text, reject) =>
        text === 'true' || text === 'false' ? text === 'true' : reject('expected true or false'),
    },
  },
})

export const state = (): Declaration[] => [
  profileKeys,
  configMapSettings(safeguardsConfigMap, safeguardsSchema, {
    edge: 'all',
    about: 'Turns on the [safeguards](security.md#safeguards-of-new-clusters) in an upgraded cluster.',
    // A new cluster would otherwise start with another value.
    exportedData: (data) => ({ enabled: 'false', ...data }),
    keys: {
      enabled: 'Whether the safeguards apply. A new cluster starts with `true`.',
    },
  }),
  settingsOfKind(clusterrolebindings, { exported: ofUsers }),
  settingsOfKind(rolebindings, { exported: ofUsers }),
]
