import type { Server } from '../lab/server.ts'
import { RequestStream } from '../lab/sites/request-stream.ts'
import type { Shop } from '../lab/sites/shop.ts'
import type { SceneContext } from './scene.ts'

const pace = { intervalMs: 100, timeoutMs: 2000 }

export interface Failures {
  sent: number
  failed: number
  /** When the first and the last failed request began, in seconds after the action began. 0 if none failed. */
  firstSeconds: number
  lastSeconds: number
}

/** Creates a Service for the pods of a `webDeployment`, and returns its URL. */
export async function expose(shop: Shop, name: string): Promise<string> {
  const spec = { selector: { app: name }, ports: [{ port: 80 }] }
  await shop.create({ apiVersion: 'v1', kind: 'Service', metadata: { name }, spec })
  return `http://${await shop.kubectl(shop.office, 'get', 'service', name, '-o', 'jsonpath={.spec.clusterIP}')}/`
}

/** Sends ten requests a second from each server. Resolves once they succeed, with a function that counts the failures since. */
export async function startRequests(
  { shop, rest }: SceneContext,
  stack: DisposableStack,
  servers: Server[],
  url: string,
): Promise<() => Promise<Failures[]>> {
  const streams = servers.map(({ host }) => stack.use(new RequestStream(host, [url], pace)))
  const isSteady = (stream: RequestStream) => {
    const latest = stream.since(0).slice(-50)
    return latest.length === 50 && latest.every(({ page }) => page !== undefined)
  }
  await shop.until('the Service responds', async () => streams.every(isSteady))
  const startMs = Date.now()
  return async () => {
    await rest(pace.timeoutMs / 1000)
    return streams.map((stream) => {
      const outcomes = stream.since(startMs)
      const times = outcomes
        .filter(({ page }) => page === undefined)
        .map(({ beganMs }) => Math.round((beganMs - startMs) / 100) / 10)
        .sort((a, b) => a - b)
      return {
        sent: outcomes.length,
        failed: times.length,
        firstSeconds: times[0] ?? 0,
        lastSeconds: times.at(-1) ?? 0,
      }
    })
  }
}

export async function countFailures(
  context: SceneContext,
  servers: Server[],
  url: string,
  action: () => Promise<void>,
): Promise<Failures[]> {
  using stack = new DisposableStack()
  const finish = await startRequests(context, stack, servers, url)
  await action()
  return await finish()
}

export function describeFailures({ sent, failed, firstSeconds, lastSeconds }: Failures): string {
  return `${failed} of ${sent} requests failed${failed > 0 ? `, from ${firstSeconds} s to ${lastSeconds} s` : ''}`
}
