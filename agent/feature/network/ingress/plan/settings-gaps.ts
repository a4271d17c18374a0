/** Finds the changes of the proxy's settings that would leave a cluster-wide access rule unenforced. */
import type { Finding } from '../../../../../api/object/object-check.ts'
import { configmaps } from '../../../../../api/schema/generated/resources.ts'
import { warningAbout } from '../../../../framework/settings-checks.ts'
import type { Objects } from '../model/plan-input.ts'
import { nginxSettingsKey, settingsKey } from '../model/setting-names.ts'
import { settingCatalogue } from '../nginx/catalogue.ts'
import { accessKeys, activeSettingsKey } from '../nginx/config-map.ts'

type Data = Readonly<Record<string, string>>

/** Creating Skein's ConfigMap, often for a single key, ends the use of ingress-nginx's. */
export function droppedSettings(data: Data, objects: Objects): Finding[] {
  if (activeSettingsKey(objects) === settingsKey) return []
  const before = objects.get(configmaps, nginxSettingsKey)?.data ?? {}
  const isDropped = (name: string) => !Object.hasOwn(data, name)
  const replaces = `this ConfigMap replaces ${nginxSettingsKey}`
  const rules = accessKeys(before).filter(isDropped)
  if (rules.length > 0)
    return rules.map((name) => ({
      ...warningAbout(
        `data[${name}]`,
        `${replaces}, which restricts access with this key: copy it, or set it to "" to drop the rule`,
      ),
      severity: 'error',
    }))
  const others = Object.keys(before).filter(
    (name) => isDropped(name) && settingCatalogue.get(name)?.support === 'supported',
  )
  return others.length > 0
    ? [warningAbout('data', `${replaces}, so these keys no longer apply: ${others.join(', ')}`)]
    : []
}
