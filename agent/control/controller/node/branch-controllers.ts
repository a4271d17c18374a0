import { silentNeighboursOf, siteOf, type Verdict, verdictOf } from '../../../../api/object/site.ts'
import { namespaces, nodes as nodesRef, pods as podsRef } from '../../../../api/schema/generated/resources.ts'
import type { Node } from '../../../../api/schema/generated/types/core-v1.ts'
import type { ControlContext } from '../../controller-runtime/context.ts'
import { type ControllerDefinition, reads, watch } from '../../controller-runtime/controller.ts'
import { fenceMarkOf } from '../../object/fencing.ts'
import { nameOf } from '../../object/meta.ts'
import { nodeNameIndex, podNodeNames } from './controller.ts'
import { FencedEndpoints } from './fenced-endpoints.ts'
import { givenUpPodsController } from './given-up-pods.ts'
import { judgeOnBranch } from './judge.ts'
import { conditionTaints } from './lifecycle.ts'
import { markPodsNotReady, markUnknown, recordVerdict, writeVerdict } from './node-writes.ts'
import { taintEvictionController } from './taint-eviction.ts'

export interface BranchScope {
  site: string
  /** The names of the nodes that are on the branch now, including the primary. */
  members(): ReadonlySet<string>
}

const membersIntervalMs = 1000

/** Judges all nodes from the branch's point of view, and evicts the movable autonomous pods of the site's dead nodes. */
export function branchNodeControllers(context: ControlContext, scope: BranchScope): ControllerDefinition[] {
  return [
    branchLifecycleController(context, scope),
    taintEvictionController(context, ({ node, isAutonomous, isBound }, { isFailover }) => {
      const verdict = branchVerdict(context, scope, node)
      const isFenced = isBound === true && verdict !== undefined && fenceMarkOf(node) !== undefined
      return isFailover && isAutonomous && siteOf(node) === scope.site && (verdict === 'dead' || isFenced)
    }),
    givenUpPodsController(context, (node) => siteOf(node) === scope.site),
  ]
}

/** Resolves once the running `branchNodeControllers` have replaced the verdicts of the base, or when aborted. */
export async function branchVerdictsWritten(
  context: ControlContext,
  scope: BranchScope,
  signal: AbortSignal,
): Promise<void> {
  const nodes = context.informers.of(nodesRef)
  await nodes.synced()
  while (!signal.aborted && nodes.list().some((node) => verdictOf(node) !== branchVerdict(context, scope, node))) {
    await new Promise((resolve) => setTimeout(resolve, 20))
  }
}

function branchVerdict({ informers }: ControlContext, scope: BranchScope, node: Node): Verdict | undefined {
  const members = scope.members()
  const reports = (member: string) => silentNeighboursOf(informers.of(nodesRef).get(member)).includes(nameOf(node))
  const isReported = siteOf(node) === scope.site && [...members].some(reports)
  return judgeOnBranch({ verdict: verdictOf(node), isMember: members.has(nameOf(node)), isReported })
}

function branchLifecycleController(context: ControlContext, scope: BranchScope): ControllerDefinition {
  const { informers, clock } = context
  const nodes = informers.of(nodesRef)
  const pods = informers.indexed(podsRef, nodeNameIndex, podNodeNames)
  const fenced = new FencedEndpoints(context)
  return {
    name: 'node-controller',
    watches: [
      watch(nodesRef, (node: Node) => [nameOf(node), ...silentNeighboursOf(node)]),
      reads(podsRef),
      reads(namespaces),
    ],
    async reconcile(key, writer) {
      const node = nodes.get(key)
      if (!node) return undefined
      const nowMs = clock.nowMs()
      const verdict = branchVerdict(context, scope, node)
      const isLocal = siteOf(node) === scope.site || verdict === undefined
      const isDead = isLocal && verdict === 'dead'
      if (isDead && (await markUnknown(node, writer, nowMs))) return 1
      const taints = isLocal ? conditionTaints(node, isDead, false, nowMs) : (node.spec?.taints ?? [])
      await writeVerdict(node, verdict, taints, writer, nowMs)
      if (isDead) {
        recordVerdict(node, verdict, writer)
        await markPodsNotReady(pods.byIndex(nodeNameIndex, key), writer, nowMs)
      } else if (isLocal) await fenced.remove(node, () => pods.byIndex(nodeNameIndex, key), writer)
      return isLocal ? membersIntervalMs : undefined
    },
  }
}
