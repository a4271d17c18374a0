import type { Client } from '../../../../api/client/client.ts'
import { isReason } from '../../../../api/object/api-error.ts'
import type { KubernetesObject } from '../../../../api/object/object.ts'
import { siteNamePattern, siteOf } from '../../../../api/object/site.ts'
import type { ClusterView } from '../../../../api/resource/definition.ts'
import { nodes } from '../../../../api/schema/generated/resources.ts'
import { keyOf, nameOf } from '../../../control/object/meta.ts'
import { AdminRefusal } from '../../../framework/admin-rpc.ts'
import type { SiteEntry, SiteReference } from '../../../framework/state/site-reference.ts'
import type { Warning } from '../../../framework/warning.ts'
import type { SiteSetting } from './rpc.ts'
import { siteUnknownWarning } from './warnings.ts'

const maxConflicts = 10

const titleOf = ({ resource }: SiteReference, object: KubernetesObject): string => `${resource.kind} ${keyOf(object)}`
const namesSite = (entries: SiteEntry[], name: string): boolean => entries.some(({ site }) => site === name)

/** The settings of other features that name sites. */
export class SiteSettings {
  constructor(
    private readonly references: readonly SiteReference[],
    private readonly view: ClusterView,
  ) {}

  /** Those that name the site, and those for all sites that apply to it. */
  of(name: string): SiteSetting[] {
    return this.#fields().flatMap(({ reference, object, entries }) => {
      const site = namesSite(entries, name) ? name : '*'
      const place = { setting: reference.what, site, object: titleOf(reference, object) }
      return entries.flatMap((entry) => (entry.site === site ? { ...place, value: entry.text?.trim() } : []))
    })
  }

  /** Gives `to` the entries of `from`, in each field that has none for `to`. */
  copy(client: Client, from: string, to: string): Promise<void> {
    return this.#edit(client, (entries) =>
      namesSite(entries, to)
        ? entries
        : entries.flatMap((one) => (one.site === from ? [one, { ...one, site: to }] : one)),
    )
  }

  /** An entry of `from` that `to` does not have stays, so that nothing is lost. A warning names it. */
  removeCopied(client: Client, from: string, to: string): Promise<void> {
    return this.#edit(client, (entries) => {
      const copies = entries.flatMap((one) => (one.site === to ? { ...one, site: from } : []))
      return entries.filter((one) => one.site !== from || !copies.some((copy) => Bun.deepEquals(copy, one)))
    })
  }

  /** One `site-unknown` for each kind of setting, so that tenants cannot flood the warnings. */
  warnings(): Warning[] {
    const known = new Set(this.view.list(nodes).flatMap((node) => siteOf(node) ?? []))
    if (known.size === 0) return []
    const warnings = this.references.flatMap((reference) => {
      const { what, warning } = reference
      if (warning === 'own') return []
      const unknown = this.#fields([reference]).flatMap(({ object, entries }) =>
        entries.flatMap(({ site }) => (known.has(site) || !siteNamePattern.test(site) ? [] : { site, object })),
      )
      const [first] = unknown
      if (warning) return unknown.map(({ site }) => warning(site))
      return first ? siteUnknownWarning(what, first.site, titleOf(reference, first.object), unknown.length - 1) : []
    })
    return [...new Map(warnings.map((one) => [one.text, one])).values()]
  }

  #fields(
    references = this.references,
  ): { reference: SiteReference; object: KubernetesObject; entries: SiteEntry[] }[] {
    return references.flatMap((reference) =>
      reference.find(this.view).map((object) => ({ reference, object, entries: reference.read(object) })),
    )
  }

  async #edit(client: Client, change: (entries: SiteEntry[]) => SiteEntry[]): Promise<void> {
    for (const { reference, object, entries } of this.#fields()) {
      if (change(entries).length === entries.length) continue
      const api = client.resource(reference.resource, object.metadata?.namespace)
      for (let conflicts = 0; ; conflicts++) {
        try {
          const latest = await api.get(nameOf(object))
          const metadata = { resourceVersion: latest.metadata?.resourceVersion }
          await api.patch(
            nameOf(object),
            { metadata, ...reference.patch(change(reference.read(latest))) },
            { type: 'merge' },
          )
          break
        } catch (error) {
          if (isReason(error, 'Conflict') && conflicts < maxConflicts) continue
          const why = `${titleOf(reference, object)} was not updated (${(error as Error).message})`
          throw new AdminRefusal(`${why}: correct that, and run this again to finish the rename`)
        }
      }
    }
  }
}
