import { get } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { configmaps } from '../../../../api/schema/generated/resources.ts'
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
  const path = `/.well-known/acme-challenge/${token}`
  for (const endMs = performance.now() + patienceMs; performance.now() < endMs; ) {
    await sleep(500, undefined, { signal })
    const { promise, resolve } = Promise.withResolvers<unknown>()
    // Avoids fetch, which obeys HTTP_PROXY. The response is short and arrives in one chunk.
    const request = get({ host, path, agent: false }, (response) =>
      response.once('data', resolve).on('end', resolve).on('error', resolve),
    )
    request.on('error', resolve)
    const said = await Promise.race([promise, sleep(2000)])
    request.destroy()
    if (String(said).trim() === answer) return
  }
}
