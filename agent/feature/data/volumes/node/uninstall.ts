import type { Hooks } from '../../../../framework/feature.ts'
import { uninstallAfterPods as removeMirrors } from '../mirror/node/removal.ts'
import { removeShareRules } from '../sharing/host.ts'

export const uninstallAfterPods: Hooks['uninstallAfterPods'] = async (...given) => {
  await removeShareRules(given[1])
  await removeMirrors(...given)
}
