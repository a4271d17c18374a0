import type { ClusterView } from '../../../../../api/resource/definition.ts'
import {
  daemonsets,
  deployments,
  namespaces,
  nodes as nodesRef,
  pods,
  statefulsets,
} from '../../../../../api/schema/generated/resources.ts'
import type { Node, Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { type Outage, workloadOf } from '../../cluster-health/index.ts'
import { diagnose } from './diagnosis.ts'
import { missingBackends } from './missing-backends.ts'
import { hasNoReadyPod, named, type Workload } from './rules.ts'
import { isMuted } from './selection.ts'
import { isStarting } from './starting.ts'
import { workloadUnavailable } from './warnings.ts'

/** The applications that are down in this node's copy of the state. */
export function currentOutages(view: ClusterView, nowMs: number): Outage[] {
  const unserved = missingBackends(view, nowMs).map((warning): Outage => ({ warning, nodes: [], isOwnFault: true }))
  return [...workloadOutages(view, nowMs), ...unserved]
}

function workloadOutages(view: ClusterView, nowMs: number): Outage[] {
  const down = [deployments, statefulsets, daemonsets].flatMap((ref) =>
    (view.list(ref) as Workload[])
      .filter((one) => hasNoReadyPod(one) && !isMuted(one, view.get(namespaces, '', named(one).namespace)?.object))
      .map((one) => ({ ...named(one), kind: ref.kind, object: one })),
  )
  if (down.length === 0) return []
  const podsByWorkload = Map.groupBy(view.list(pods) as unknown as Pod[], workloadOf)
  const nodeOf = (name: string) => view.get(nodesRef, '', name)?.object as Node | undefined
  return down.map(({ object, ...workload }) => {
    const own = podsByWorkload.get(`${workload.kind} ${workload.namespace}/${workload.name}`) ?? []
    const nodes = [...new Set(own.flatMap(({ spec }) => spec?.nodeName ?? []))]
    const diagnosis = diagnose(own, view)
    return {
      warning: workloadUnavailable(workload, diagnosis),
      nodes,
      isOwnFault: diagnosis?.isOwnFault,
      isStarting: isStarting(object, own, nodeOf, nowMs, diagnosis?.isOwnFault),
    }
  })
}
