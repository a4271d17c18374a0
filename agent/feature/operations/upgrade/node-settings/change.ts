/** What `skein node set` and `skein node unset` do to the ConfigMap. */

import { ignoreNotFound } from '../../../../../api/object/api-error.ts'
import { configmaps } from '../../../../../api/schema/generated/resources.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import { settingsNamespace } from '../../../../framework/settings.ts'
import type { Context } from '../rollout/context.ts'
import { type FlagRules, keyProblem } from './combine.ts'
import type { NodeProgress } from './rpc.ts'
import { type Line, nodeSettingsName, parseLine, type Scope, schemaOf, scopeText } from './settings.ts'

export interface Change {
  site?: string
  node?: string
  set: string[]
  unset: string[]
}

function refuse(message: string): never {
  throw new AdminRefusal(message)
}

/** Keeps comments and the other lines. Returns the same object if the values are already set. Throws AdminRefusal. */
export function editedData(
  data: Record<string, string>,
  { site, node, set, unset }: Change,
  rules: FlagRules,
): Record<string, string> {
  if (site !== undefined && node !== undefined) refuse('name either a site or a node')
  const scope: Scope = node !== undefined ? 'nodes' : site !== undefined ? 'sites' : 'all'
  const target = node ?? site ?? ''
  const texts = set.map((text) => `${target} ${text}`.trimStart())
  const added = texts.map((text) => parseLine(scope, text, refuse)!)
  for (const { key } of added) if (keyProblem(key, rules.declarations)) refuse(keyProblem(key, rules.declarations)!)
  const keys = new Set([...added.map(({ key }) => key), ...unset])
  const rows = (data[scope]?.trimEnd().split('\n') ?? []).map((text) => {
    const line = parseLine(scope, text.trim(), () => undefined)
    return { text, replaced: line?.target === target && keys.has(line.key) ? line : undefined }
  })
  const replaced = rows.flatMap(({ replaced }) => replaced ?? [])
  const missing = unset.find((key) => !replaced.some((line) => line.key === key))
  if (missing !== undefined) refuse(`${missing} is not set for ${scopeText(scope, target)}: see skein node settings`)
  const byKey = (lines: Line[]) => Map.groupBy(lines, ({ key }) => key)
  if (Bun.deepEquals(byKey(replaced), byKey(added))) return data
  const text = [...rows.flatMap((row) => (row.replaced ? [] : row.text)), ...texts].join('\n').trim()
  const { [scope]: _, ...others } = data
  const edited = text === '' ? others : { ...others, [scope]: `${text}\n` }
  const [before, after] = [data, edited].map((one) => schemaOf(rules).inspect(one).problems[0])
  // Invalid lines that an earlier release has stored can be unset one at a time.
  if (after && !(before && set.length === 0)) refuse(`${after.key === 'all' ? '' : `${after.key}: `}${after.message}`)
  return edited
}

/** Setting the same values again retries them if they have failed. */
export async function changeSettings(
  client: Context['client'],
  change: Change,
  rules: FlagRules,
  progress: readonly NodeProgress[],
): Promise<{ outcome: 'changed' | 'retried' | 'unchanged'; notes: string[] }> {
  const maps = client.resource(configmaps, settingsNamespace)
  const stored = await maps.get(nodeSettingsName).catch(ignoreNotFound)
  const before = stored?.data ?? {}
  let data = editedData(before, change, rules)
  const affected = progress.filter(({ node, site }) => (change.node ?? node) === node && (change.site ?? site) === site)
  const outcome =
    data !== before ? 'changed' : affected.some(({ state }) => state === 'Failed') ? 'retried' : 'unchanged'
  if (outcome === 'retried') data = { ...data, attempt: String((Number(data.attempt) || 0) + 1) }
  if (outcome !== 'unchanged')
    await (stored ? maps.update({ ...stored, data }) : maps.create({ metadata: { name: nodeSettingsName }, data }))
  const isUnknown = affected.length === 0 && change.set.length > 0
  const name = change.node ?? `site ${change.site}`
  return { outcome, notes: isUnknown ? [`${name} is not in the cluster, so the settings wait until it joins`] : [] }
}
