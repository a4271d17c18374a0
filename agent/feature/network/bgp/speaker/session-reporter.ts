import type { Client } from '../../../../../api/client/client.ts'
import { nodes } from '../../../../../api/schema/generated/resources.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { Reconciler } from '../../../../framework/reconciler.ts'
import { type Session, sessionsAnnotation } from '../shared/sessions.ts'

/** Every write reaches every site. After a burst, a flapping session is reported only once in each interval. */
const burst = 60
const intervalMs = 120_000

/** Copies the sessions to the Node when woken. It is separate from the speaker, which must not wait for quorum. */
export function sessionReporter(
  { client, nodeName, log }: { client: Client; nodeName: string; log: Logger },
  sessions: () => Session[],
): Reconciler {
  let allowedFromMs = Number.NEGATIVE_INFINITY
  return new Reconciler({
    async reconcile() {
      const { metadata } = await client.resource(nodes).get(nodeName, { resourceVersion: '0' })
      const text = sessions().length > 0 ? JSON.stringify(sessions()) : null
      if (text === (metadata?.annotations?.[sessionsAnnotation] ?? null)) return undefined
      const nowMs = performance.now()
      if (nowMs < allowedFromMs) return allowedFromMs - nowMs
      await client
        .resource(nodes)
        .patch(nodeName, { metadata: { annotations: { [sessionsAnnotation]: text } } }, { type: 'merge' })
      allowedFromMs = Math.max(allowedFromMs, nowMs - burst * intervalMs) + intervalMs
      return undefined
    },
    failed: ({ message }) => log.debug('failed to report the BGP sessions', { error: message }),
    retry: { firstMs: 1000, maxMs: 30_000 },
    delaysWakeAfterFailure: true,
  })
}
