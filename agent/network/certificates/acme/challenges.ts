import { setTimeout as sleep } from 'node:timers/promises'
import type { Client } from '../../../../api/client/client.ts'
import { configmaps } from '../../../../api/schema/generated/resources.ts'
import { settingsNamespace as namespace } from '../settings.ts'
import type { Publish } from './order.ts'

/** The proxy of every node answers from this ConfigMap, so it does not matter which one the authority asks. */
const name = 'skein-acme-challenges'
/** For the write to reach all nodes, and a proxy that the same Ingress has brought up to start: an authority asks only once. */
const spreadMs = 5000

/** Each write has all answers of this leader, so that those of one that was lost go. */
export function publisher(client: Client, signal: AbortSignal): Publish {
  const shown = new Set<Record<string, string>>()
  let written: Promise<unknown> = Promise.resolve()
  const apply = () => {
    const object = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name, namespace },
      data: Object.assign({}, ...shown),
    }
    return client
      .resource(configmaps, namespace)
      .patch(name, object, { type: 'apply', force: true, fieldManager: 'skein-certificates' })
  }
  const write = () => {
    written = written.then(apply, apply)
    return written
  }
  return async (answers, work) => {
    shown.add(answers)
    try {
      await write()
      await sleep(spreadMs, undefined, { signal })
      await work()
    } finally {
      shown.delete(answers)
      // What is left does no harm, and goes with the next write.
      await write().catch(() => {})
    }
  }
}
