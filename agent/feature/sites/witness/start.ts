import {
  type ArbiterChoice,
  clusterArbiter,
  formatWitness,
  type Site,
  siteArbiter,
  sites,
} from '../../../../api/object/site-kind.ts'
import { resourcePrefix } from '../../../../api/resource/cache/key.ts'
import { nodes } from '../../../../api/schema/generated/resources.ts'
import { msUntilNextTick } from '../../../../mesh/clock/interval-boundary.ts'
import { witnessPollMs } from '../../../../mesh/clock/mesh-timing.ts'
import { type Arbiter, routerArbiter } from '../../../../mesh/pair/arbiter.ts'
import { formatEndpoint } from '../../../../mesh/swarm/endpoint.ts'
import type { Started } from '../../../framework/feature.ts'
import { onFirstObject } from '../../../framework/lifecycle/first-object.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import { siteOfNode, specOf } from '../site-log/index.ts'
import { witnessHandlers } from './admin.ts'
import { probeWitnessCall } from './peer-rpc.ts'
import { type Needs, probe, serversOf } from './servers.ts'
import { witnessUnusable } from './warnings.ts'

/** Aligned with the node's other timers. Only a probe that is due sends anything. */
const checkMs = 10_000
/** A leader polls more often. This finds a path that is broken only from the other server. */
const probeMs = 300_000

export async function start(node: Needs): Promise<Started> {
  const { mesh, cluster } = node
  const ofCluster = (): ReturnType<typeof clusterArbiter> =>
    cluster.membership.admitted.length === 2
      ? clusterArbiter(
          serversOf(node).map(({ site }) => site),
          (site) => specOf(node, site),
        )
      : undefined
  const ofNode = (): ArbiterChoice =>
    ofCluster() ?? siteArbiter(specOf(node, siteOfNode(node, mesh.nameOf(mesh.links.self) ?? '') ?? ''))
  const wantedArbiter = (): Arbiter | undefined => {
    const choice = ofCluster()
    if (choice?.kind !== 'witness') return choice && mesh.consensus.pair.named(routerArbiter)
    return node.witnesses.of(
      formatWitness(choice),
      'main',
      serversOf(node).map(({ key }) => key),
    )
  }
  const chooser = new Reconciler({
    reconcile: () => mesh.consensus.pair.setArbiter(wantedArbiter()),
    failed: ({ message }) => node.log.warn("the cluster's arbiter was not chosen; trying again", { error: message }),
    retry: checkMs,
  })
  probeWitnessCall.serve(mesh.tunnels, (request) => probe(node, request))

  let last: { witness: string; problem?: string; dueMs: number } | undefined
  const reconciler = new Reconciler({
    async reconcile() {
      const choice = ofNode()
      if (choice.kind === 'witness' && (last?.witness !== formatWitness(choice) || performance.now() >= last.dueMs)) {
        const { problem } = await probe(node, choice)
        last = {
          witness: formatWitness(choice),
          problem,
          dueMs: performance.now() + (problem ? 2 * witnessPollMs : probeMs),
        }
      }
      return msUntilNextTick(checkMs)
    },
    failed: ({ message }) => node.log.debug('the witness was not probed', { error: message }),
    retry: checkMs,
  })
  const withArbiter = {
    resource: sites,
    matches: (site: object) => siteArbiter((site as Site).spec).kind !== 'cluster',
  }
  const { registry } = node.localApi
  const subscriptions: (() => void)[] = []
  const stopWaiting = onFirstObject(withArbiter, registry, () => {
    const choose = (): void => chooser.wake()
    for (const ref of [sites, nodes]) subscriptions.push(registry.cache.of(resourcePrefix(ref)).listen(choose))
    subscriptions.push(cluster.membership.onChange(choose))
    choose()
    reconciler.wakeAfter(checkMs)
  })
  return {
    runnables: [
      { runsOn: 'every-node', reconciler },
      { runsOn: 'every-node', reconciler: chooser, firstDelayMs: 0 },
    ],
    async stop() {
      for (const unsubscribe of [stopWaiting, ...subscriptions]) unsubscribe()
    },
    warnings() {
      const choice = ofNode()
      if (choice.kind !== 'witness') return []
      const witness = formatWitness(choice)
      const problem = node.witnesses.problemOf(witness) ?? (last?.witness === witness ? last.problem : undefined)
      return problem === undefined ? [] : [witnessUnusable(formatEndpoint(choice), problem)]
    },
    admin: witnessHandlers(node),
  }
}
