import type { Item } from '../../resource/cache/item.ts'
import type { Registry } from '../../resource/registry.ts'
import type { MutatingWebhook, ValidatingWebhook } from '../../schema/generated/types/admissionregistration-v1.ts'

/** One webhook of a configuration. */
export interface ConfiguredWebhook {
  /** Tells apart those of the same name. */
  uid: string
  /** The configuration's kind and name, for people to find it. */
  source: string
  /** The configuration's name. */
  configuration: string
  webhook: MutatingWebhook & ValidatingWebhook
}

type Configurations = Pick<ReturnType<Registry['cacheOf']>, 'values'>

const known = new WeakMap<Configurations, { items: readonly Item[]; hooks: readonly ConfiguredWebhook[] }>()

/** By the names of their configurations, which is the order in which they are asked; made anew when one changed. */
export function webhooksOf(configurations: Configurations): readonly ConfiguredWebhook[] {
  const items = [...configurations.values()]
  const last = known.get(configurations)
  if (last?.items.length === items.length && last.items.every((item, index) => item === items[index])) return last.hooks
  const sorted = items.toSorted((a, b) => (a.name < b.name ? -1 : 1))
  const hooks = sorted.flatMap(({ object, name }) => {
    const { webhooks = [] } = object as { webhooks?: ConfiguredWebhook['webhook'][] }
    return webhooks.map((webhook, index) => ({
      uid: `${name}/${index}`,
      source: `${object.kind} ${JSON.stringify(name)}`,
      configuration: name,
      webhook,
    }))
  })
  known.set(configurations, { items, hooks })
  return hooks
}
