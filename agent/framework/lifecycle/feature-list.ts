import type { Role } from '../../../mesh/link/links.ts'
import type { Feature, FeatureModule } from '../feature.ts'
import type { Flags } from '../flags.ts'

export interface ListEntry {
  feature: Feature
  /** The node runs without it. */
  isOptional: boolean
  /** The optional features that must run before it starts. */
  needs: readonly Feature[]
}

interface Loader<Needs, Gives> {
  load(): Promise<FeatureModule<Needs, Gives>>
}

type OnEdge<Manifest extends Feature> = Manifest extends { edge: 'same' } ? Manifest : Manifest['edge']
type OptionsOf<Manifest> = Manifest extends { flags?: Flags<infer Options> } ? { options: Options } : unknown
type NeedsOf<Manifest> = Manifest extends Loader<infer Needs, unknown> ? Needs : unknown
type GivesOf<Manifest> = Manifest extends Loader<never, infer Gives> ? Gives : unknown
type AllGives<Manifests, In extends Role> = Manifests extends [infer First extends Feature, ...infer Rest]
  ? GivesOf<In extends 'edge' ? OnEdge<First> : First> & AllGives<Rest, In>
  : unknown

/** If something is missing, the compiler's message names the role and the missing properties. */
type Check<In extends Role, Needs, Provided> = [Provided] extends [Needs]
  ? unknown
  : Record<`${In} lacks`, Exclude<keyof Needs, keyof Provided>>

type Startable<Manifest extends Feature, Peer, Edge> = NoInfer<
  Check<'peer', NeedsOf<Manifest>, Peer & OptionsOf<Manifest>> &
    Check<'edge', NeedsOf<OnEdge<Manifest>>, Edge & OptionsOf<Manifest>>
>

/**
 * The features of both roles in start order. The compiler checks that each one uses only what the essential features before it
 * provide, and the optional ones that it names. Nothing on an edge node can therefore use the keyring or the store.
 */
export class FeatureList<Peer, Edge> {
  readonly entries: readonly ListEntry[]

  private constructor(entries: readonly ListEntry[]) {
    this.entries = entries
  }

  static of<Initial>(): FeatureList<Initial, Initial> {
    return new FeatureList([])
  }

  get features(): Feature[] {
    return this.entries.map(({ feature }) => feature)
  }

  /** Leaves out these features, and the optional ones that need them. No essential feature may use what they provide. */
  without(...features: Feature[]): FeatureList<Peer, Edge> {
    const omitted = new Set(features)
    for (const { feature, needs } of this.entries) if (needs.some((needed) => omitted.has(needed))) omitted.add(feature)
    return new FeatureList(this.entries.filter(({ feature }) => !omitted.has(feature)))
  }

  /** Adds a feature without which the agent exits. */
  essential<Manifest extends Feature>(
    feature: Manifest & Startable<Manifest, Peer, Edge>,
  ): FeatureList<Peer & GivesOf<Manifest>, Edge & GivesOf<OnEdge<Manifest>>> {
    if (feature.use) throw new Error(`${feature.name} starts at its first use, so it must be optional`)
    return new FeatureList([...this.entries, { feature, isOptional: false, needs: [] }])
  }

  /** Adds a feature that is retried while the node runs without it. It starts once the features in `needs` run. */
  optional<Manifest extends Feature, Needs extends Feature[]>(
    feature: Manifest & Startable<Manifest, Peer & AllGives<Needs, 'peer'>, Edge & AllGives<Needs, 'edge'>>,
    ...needs: Needs
  ): FeatureList<Peer, Edge> {
    const later = needs.find((needed) => !this.features.includes(needed))
    if (later) throw new Error(`${later.name} must be listed before ${feature.name}, which needs it`)
    const unused = needs.find(({ use }) => use)
    if (unused) throw new Error(`${unused.name} starts at its first use, so ${feature.name} cannot need it`)
    return new FeatureList([...this.entries, { feature, isOptional: true, needs }])
  }
}

/** Returns undefined if the feature does not run in this role. */
export function loaderOf({ load, edge }: Feature, role: Role): Feature['load'] | undefined {
  return role === 'peer' || edge === 'same' ? load : edge.load
}

/** Returns undefined if the feature starts with the node in this role. */
export function useOf({ use, edge }: Feature, role: Role): Feature['use'] {
  return role === 'peer' || edge === 'same' ? use : edge.use
}
