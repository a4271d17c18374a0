/** Adds the node settings from the cluster, which the node has stored, below its own flags and files. */

import type { ConfigEntry } from '../../config/parse-config.ts'
import { flagsOf, type Settings, valueText } from '../../config/setting.ts'
import { aliasedKeys, withK3sOptions } from '../../feature/applications/k3s/index.ts'
import { combineSettings, type StartSettings, valuesAtStart } from '../../feature/operations/upgrade/index.ts'
import { type DataDirectory, dataDirectoryAt } from '../../framework/data-directory.ts'
import type { RequirementResult } from '../../framework/feature.ts'
import { type NodeOptions, startFlags } from '../../node/node-options.ts'
import { checkedOptions, settingKeys } from './node-settings.ts'

/** A key that the file sets to `[]` or under a name of k3s is the node's own too. */
function ownSettings(entries: readonly ConfigEntry[], flags: Settings): StartSettings['own'] {
  const { settings } = withK3sOptions(entries, flags)
  const mentioned = entries.filter(({ isOfK3s }) => !isOfK3s)
  const own: StartSettings['own'] = new Map()
  for (const { key, ...alias } of aliasedKeys(flagsOf(settings, settingKeys))) own.set(key, alias)
  for (const key of new Set([...settings.keys(), ...mentioned.map(({ key }) => key)])) {
    const entry = mentioned.findLast((one) => one.key === key)
    const source = flags.has(key) ? 'flag' : entry ? `${entry.file}:${entry.line}` : 'an option of k3s'
    own.set(key, { value: key === 'join' ? '(not shown)' : valueText(settings.get(key) ?? []), source })
  }
  return own
}

export async function readStartSettings(
  entries: readonly ConfigEntry[],
  flags: Settings,
  directory: DataDirectory,
): Promise<StartSettings> {
  return combineSettings(await valuesAtStart(directory), ownSettings(entries, flags), {
    declarations: startFlags.declarations,
    check: (settings) => checkedOptions(entries, new Map([...settings, ...flags])),
  })
}

/** `own` are the options from the flags and files alone. Call it after the data directory is unlocked. */
export async function withClusterSettings(
  entries: readonly ConfigEntry[],
  flags: Settings,
  own: NodeOptions,
): Promise<{ options: NodeOptions; startSettings: StartSettings }> {
  const { dataDirectory, join, configFile, showsSecrets } = own
  const startSettings = await readStartSettings(entries, flags, dataDirectoryAt(dataDirectory))
  const options = checkedOptions(entries, new Map([...startSettings.settings, ...flags]), showsSecrets)
  return { options: { ...options, dataDirectory, join, configFile }, startSettings }
}

/** For `skein check`. */
export function clusterSettingsRows({ inForce, skipped }: StartSettings): RequirementResult[] {
  const [item, found] = ['cluster settings', Object.keys(inForce).join(', ')]
  const rows = [...skipped].map(
    ([key, problem]): RequirementResult => ({
      item,
      state: 'lack',
      found: problem,
      cost: `the node starts without ${key}`,
    }),
  )
  return found === '' ? rows : [{ item, state: 'ok', found, cost: '' }, ...rows]
}
