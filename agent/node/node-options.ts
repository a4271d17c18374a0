import { staysOnLoopback } from '../../mesh/node/addresses.ts'
import { type CoreOptions, coreFlags } from '../cluster/component-options.ts'
import { parseWithK3sNames } from '../feature/applications/k3s/index.ts'
import { type GivenFlags, mergeFlags, OptionError } from '../framework/flags.ts'
import { nodeFeatures } from './features.ts'

/** The flags of `skein start`: those of the core components, then those that the features' manifests declare. */
export const startFlags = mergeFlags([...coreFlags, ...nodeFeatures.features.flatMap(({ flags }) => flags ?? [])])

/** It also holds the values of every feature's flags. Only that feature knows their types. */
export type NodeOptions = CoreOptions

/** Throws OptionError. */
export function nodeOptions(given: GivenFlags, showsSecrets = false): NodeOptions {
  const options = { ...parseWithK3sNames(startFlags, given), showsSecrets } as NodeOptions
  // In a real site, such a node would count as a server, but never confirm a neighbour's death. That blocks failover.
  if (options.disablesWorker && !staysOnLoopback(options.mesh))
    throw new OptionError(
      '--disable-worker is for a cluster on one machine: it needs --mesh-listen 127.0.0.1:PORT and --dht none, without --advertise and --rendezvous. To keep pods off a server, use --node-taint',
    )
  return options
}
