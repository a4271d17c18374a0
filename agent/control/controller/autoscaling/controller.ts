import { isReason } from '../../../../api/object/api-error.ts'
import { customresourcedefinitions, horizontalpodautoscalers } from '../../../../api/schema/generated/resources.ts'
import type {
  HorizontalPodAutoscaler,
  HorizontalPodAutoscalerStatus,
} from '../../../../api/schema/generated/types/autoscaling-v2.ts'
import type { ClusterAuthority } from '../../controller-runtime/cluster-authority.ts'
import type { ControlContext } from '../../controller-runtime/context.ts'
import { type ControllerDefinition, reads } from '../../controller-runtime/controller.ts'
import type { Writer } from '../../controller-runtime/writer.ts'
import { isEquivalent } from '../../object/equal.ts'
import { keyOf, nameOf, namespaceOf } from '../../object/meta.ts'
import { Autoscaler } from './autoscaler.ts'
import { resourceOf } from './kinds.ts'

const name = 'horizontal-pod-autoscaler'
/** Upstream's --horizontal-pod-autoscaler-sync-period. */
const defaultSyncMs = 15_000
const maxAttempts = 5

/**
 * Scales workloads by resource usage or other metrics every 15 seconds, starting 15 seconds after the autoscaler was
 * created or the controller started.
 * Source: k8s.io/kubernetes/pkg/controller/podautoscaler.
 */
export function autoscalingController(
  { client, informers, clock }: ControlContext,
  readMetrics?: ClusterAuthority['readMetrics'],
  syncMs = defaultSyncMs,
): ControllerDefinition {
  const waiting = new Set<string>()
  const autoscalers = informers.of(horizontalpodautoscalers)
  const own = client.as(`system:serviceaccount:kube-system:${name}`)
  const autoscaler = new Autoscaler({ client: own, readMetrics, resourceOf: (kind) => resourceOf(informers, kind) })

  const write = async (writer: Writer, hpa: HorizontalPodAutoscaler, status: HorizontalPodAutoscalerStatus) => {
    for (let attempt = 1, newest = hpa; ; attempt++) {
      try {
        await writer.updateStatus(horizontalpodautoscalers, { ...newest, status })
        return
      } catch (error) {
        if (isReason(error, 'NotFound')) return
        // Somebody has changed the rest of it: what was done is to be told all the same.
        if (!isReason(error, 'Conflict') || attempt === maxAttempts) throw error
        newest = await own.resource(horizontalpodautoscalers, namespaceOf(hpa)).get(nameOf(hpa))
      }
    }
  }

  return {
    name,
    // They wait for the servers of metrics most of the time.
    concurrency: 20,
    watches: [
      {
        ref: horizontalpodautoscalers,
        added: (hpa) => [keyOf(hpa)],
        updated: () => [],
        deleted: (hpa) => [keyOf(hpa)],
      },
      reads(customresourcedefinitions),
    ],
    async reconcile(key, writer) {
      const hpa = autoscalers.get(key)
      if (!hpa) {
        autoscaler.forget(key)
        waiting.delete(key)
        return undefined
      }
      if (!waiting.has(key)) {
        waiting.add(key)
        return syncMs
      }
      const tell: Parameters<Autoscaler['look']>[1] = (...said) => writer.event(hpa, ...said)
      const status = await autoscaler.look(hpa, tell, clock.nowMs())
      if (!isEquivalent(status, hpa.status)) await write(writer, hpa, status)
      return syncMs
    },
  }
}
