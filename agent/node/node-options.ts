import { type CoreOptions, coreFlags } from '../cluster/component-options.ts'
import { parseWithK3sNames } from '../feature/applications/k3s/index.ts'
import { type GivenFlags, mergeFlags } from '../framework/flags.ts'
import { nodeFeatures } from './features.ts'

/** The flags of `skein start`: those of the core components, then those that the features' manifests declare. */
export const startFlags = mergeFlags([...coreFlags, ...nodeFeatures.features.flatMap(({ flags }) => flags ?? [])])

/** It also holds the values of every feature's flags. Only that feature knows their types. */
export type NodeOptions = CoreOptions

/** Throws OptionError. */
export function nodeOptions(given: GivenFlags, showsSecrets = false): NodeOptions {
  return { ...parseWithK3sNames(startFlags, given), showsSecrets } as NodeOptions
}
