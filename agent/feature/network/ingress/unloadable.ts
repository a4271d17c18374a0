import type { Configuration } from './haproxy/configuration.ts'
import type { Haproxy } from './haproxy/haproxy.ts'
import { badCertificates, badPatterns } from './haproxy/precheck.ts'
import type { Plan } from './plan/plan.ts'

/** What this node's HAProxy refuses to load. Plans leave it out, so that it costs only its own object. */
export class Unloadable {
  /** Digests of patterns, ids of certificates and names of backends. */
  readonly ids = new Set<string>()
  readonly #checked = new Set<string>()
  readonly #haproxy: Haproxy

  constructor(haproxy: Haproxy) {
    this.#haproxy = haproxy
  }

  /** Checks the plan's new patterns. True if one is bad, so that the plan has to be made again. */
  async findBadPatterns({ patterns }: Plan): Promise<boolean> {
    const unchecked = [...patterns].filter(([id]) => !this.#checked.has(id))
    if (unchecked.length === 0) return false
    const bad = await badPatterns(this.#haproxy, unchecked)
    for (const [id] of unchecked) this.#checked.add(id)
    return this.#add(bad)
  }

  /** After a failed start. False if it names nothing new. */
  async learn(culprits: readonly string[], { certificates }: Plan): Promise<boolean> {
    // Certificates are slow to load and rarely bad, so they are checked only after one of them failed.
    if (culprits.some((id) => certificates.has(id))) {
      const unchecked = [...certificates.values()].filter(({ id }) => !this.#checked.has(id))
      const bad = await badCertificates(this.#haproxy, unchecked)
      for (const { id } of unchecked) this.#checked.add(id)
      return this.#add([...culprits, ...bad])
    }
    return this.#add(culprits)
  }

  backendsOf(configuration: Configuration | undefined): string[] {
    return [...this.ids].filter((name) => configuration?.backends.has(name))
  }

  /** Forgets what the served plan no longer refers to. */
  keepOnly({ patterns, certificates, authorities }: Plan, configuration: Configuration | undefined): void {
    for (const ids of [this.ids, this.#checked]) {
      for (const id of ids)
        if (![patterns, certificates, authorities, configuration?.backends].some((used) => used?.has(id)))
          ids.delete(id)
    }
  }

  #add(ids: readonly string[]): boolean {
    const before = this.ids.size
    for (const id of ids) this.ids.add(id)
    return this.ids.size > before
  }
}
