import type { Resource } from '../schema/resource.ts'
import type { ComputedObjects } from './computed-objects.ts'
import type { ResourceDefinition } from './definition.ts'

/** A resource with its rules and its place in the store, or the mere facts of one that is answered without being stored. */
export type ServedResource = ResourceDefinition | (Resource & { storage?: undefined; made?: ComputedObjects })

const nameOf = (group: string, version: string, resource: string) => `${group}/${version}/${resource}`

/** `v2`, `v1`, `v1beta1`, `v1alpha1`, then all others by name. Upstream: CompareKubeAwareVersionStrings. */
export function compareVersions(a: string, b: string): number {
  const ranks = [a, b].map((version) => {
    const [, major, stage, minor] = /^v(\d+)(?:(alpha|beta)(\d+))?$/.exec(version) ?? []
    return major === undefined ? undefined : [stage === 'alpha' ? 0 : stage === 'beta' ? 1 : 2, +major, +(minor ?? 0)]
  })
  const [x, y] = ranks
  if (!x || !y) return x ? -1 : y ? 1 : a < b ? -1 : a > b ? 1 : 0
  return y[0]! - x[0]! || y[1]! - x[1]! || y[2]! - x[2]!
}

/** Those that come while the server runs are told in the same order by every node. */
function compareCustom(a: ServedResource, b: ServedResource): number {
  // kubectl takes the first that has a name: what somebody installed goes before what Skein makes up.
  if (!a.storage !== !b.storage) return a.storage ? -1 : 1
  if (a.group !== b.group) return a.group < b.group ? -1 : 1
  return compareVersions(a.version, b.version) || (a.resource < b.resource ? -1 : 1)
}

/** What is served now. Built-in kinds are here in the same way as those that are defined while the server runs. */
export class Definitions {
  readonly #byName = new Map<string, ServedResource>()
  readonly #present = new Set<ServedResource>()
  /** Undefined: to be made when somebody asks. */
  #all: readonly ServedResource[] | undefined

  /** In order of preference: what is built in as it came, then all others by name. */
  get all(): readonly ServedResource[] {
    if (!this.#all) {
      const all = [...this.#byName.values()]
      const isBuiltIn = ({ schema }: ServedResource) => schema === undefined
      this.#all = [...all.filter(isBuiltIn), ...all.filter((one) => !isBuiltIn(one)).sort(compareCustom)]
    }
    return this.#all
  }

  find(group: string, version: string, resource: string): ServedResource | undefined {
    return this.#byName.get(nameOf(group, version, resource))
  }

  /** This very definition, and not another in its place. */
  has(definition: ServedResource): boolean {
    return this.#present.has(definition)
  }

  /** Gives what stood in its place. */
  put(definition: ServedResource): ServedResource | undefined {
    const { group, version, resource } = definition
    const previous = this.#take(group, version, resource)
    this.#byName.set(nameOf(group, version, resource), definition)
    this.#present.add(definition)
    return previous
  }

  /** Gives what was there. */
  delete(group: string, version: string, resource: string): ServedResource | undefined {
    const previous = this.#take(group, version, resource)
    this.#byName.delete(nameOf(group, version, resource))
    return previous
  }

  #take(group: string, version: string, resource: string): ServedResource | undefined {
    const previous = this.find(group, version, resource)
    if (previous) this.#present.delete(previous)
    this.#all = undefined
    return previous
  }
}
