import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { clusterrolebindings, rolebindings } from '../../../../../api/schema/generated/resources.ts'
import { safeguardsConfigMap } from '../../../../framework/settings.ts'
import { type Declaration, settingsOfKind } from '../../../../framework/state/declaration.ts'
import { managedConfigMap } from '../../../../framework/state/objects.ts'
import type { StoreKeys } from '../../../../framework/state/store-keys.ts'

export const profileKeys: StoreKeys = {
  kind: 'keys',
  prefix: 'connect/profiles/',
  about: 'The profiles of `skein connect`.',
}

/** The bindings that `skein user add` has created. */
const ofUsers = <T extends KubernetesObject>(binding: T): T | undefined =>
  binding.metadata?.name?.startsWith('skein:user:') ? binding : undefined

export const state = (): Declaration[] => [
  profileKeys,
  managedConfigMap(safeguardsConfigMap, 'the safeguards always apply, so remove it from your manifests', {
    edge: 'all',
    about: 'In an upgraded cluster, keeps the [safeguards](security.md#safeguards) on for nodes of release 0.6.0.',
  }),
  settingsOfKind(clusterrolebindings, { exported: ofUsers }),
  settingsOfKind(rolebindings, { exported: ofUsers }),
]
