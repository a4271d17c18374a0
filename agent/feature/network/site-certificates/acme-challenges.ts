import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { configmaps } from '../../../../api/schema/generated/resources.ts'
import { request } from '../../../../mesh/outbound/request.ts'
import { settingsNamespace as namespace } from '../../../framework/settings.ts'
import { challengesName as name } from '../ingress/index.ts'
import type { Publish } from './acme-order.ts'
import type { CertificateOptions } from './options.ts'

/** A node without a proxy, or with another program on port 80, never responds, so the wait is limited. */
const patienceMs = 30_000

/**
 * Every node's proxy serves challenges from one ConfigMap, so the CA may reach any node. Each write contains all of
 * this leader's challenges, which also removes those of a lost leader.
 */
export function publisher({ client, linkedAddresses }: CertificateOptions, signal: AbortSignal): Publish {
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
      // The CA checks only once, and a proxy may still be starting.
      await Promise.all(linkedAddresses().map((address) => untilAnswered(address, Object.entries(answers)[0]!, signal)))
      await work()
    } finally {
      shown.delete(answers)
      // A leftover challenge is harmless, and the next write removes it.
      await write().catch(() => {})
    }
  }
}

async function untilAnswered(host: string, [token, answer]: [string, string], signal: AbortSignal): Promise<void> {
  const url = `http://${host.includes(':') ? `[${host}]` : host}/.well-known/acme-challenge/${token}`
  for (const endMs = performance.now() + patienceMs; performance.now() < endMs;) {
    await sleep(500, undefined, { signal })
    const response = request(url, { timeoutMs: 2000, maxBytes: 4096, isDirect: true, keepalive: false })
    if ((await response.then(({ body }) => text(body)).catch(() => '')).trim() === answer) return
  }
}
