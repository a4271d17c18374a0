/** The candidate checks for a skipped release, because an earlier release may start a trial of any newer release. */

import type { Started } from '../../../framework/feature.ts'
import type { Needs } from './service.ts'
import { isOnTrial, TrialRefused } from './switch/process.ts'
import { readState } from './switch/state.ts'

const barrierLimitMs = 10_000

export async function start(
  node: Pick<Needs, 'assignment' | 'directory' | 'mesh' | 'cluster' | 'localApi'>,
): Promise<Started> {
  const trial = isOnTrial && (await readState(node.directory.upgrade)).trial
  if (!trial) return {}
  const { membersOf } = await import('./rollout/context.ts')
  const { findTrialSkew } = await import('./rollout/skew-check.ts')
  const context = {
    self: node.assignment.nodeName,
    view: node.localApi.registry.view(),
    // The links are still connecting, so only the Node objects say who is online.
    members: () => membersOf(node).map((member) => ({ ...member, isLinked: true })),
  }
  const refreshView = () => Promise.race([node.cluster.store.barrier().catch(() => {}), Bun.sleep(barrierLimitMs)])
  const problem = await findTrialSkew(context, trial.goal, refreshView)
  if (problem) throw new TrialRefused(problem)
  return {}
}
