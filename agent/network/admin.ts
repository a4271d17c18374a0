import { type AdminHandler, handle } from '../framework/admin-rpc.ts'
import type { Network } from './network.ts'
import type { PathProbes } from './probe/path-probes.ts'
import { networkWaysCall } from './rpc.ts'

/** Answers `skein network`. */
export function networkAdmin(network: Pick<Network, 'ways'>, probes: Pick<PathProbes, 'peerStates'>): AdminHandler[] {
  return [
    handle(networkWaysCall, () => {
      const ways = [...network.ways()].sort(([one], [other]) => (one < other ? -1 : 1))
      const states = probes.peerStates()
      return ways.map(([node, { kind, isWorking, ...figures }]) => ({
        node,
        ...figures,
        isWorking: (isWorking ?? kind !== 'none') && states.get(node) !== 'failing',
        pods: states.get(node) ?? 'untested',
      }))
    }),
  ]
}
