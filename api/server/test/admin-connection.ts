import { HttpLine } from '../../../test/fixtures/rights/http-line.ts'
import type { TestServer } from '../../../test/kubectl/test-server.ts'

/** Puts one request as a cluster-admin; `type` is that of the body, or of the answer when there is no body. */
export type SendRequest = (
  method: string,
  path: string,
  body?: string,
  type?: string,
) => Promise<{ status: number; body: string }>

/** One connection for many requests. */
export function openAdminConnection({ server, authority, adminTls }: TestServer): { ask: SendRequest; close(): void } {
  const line = new HttpLine(new URL(`https://127.0.0.1:${server.ports[0]}`), {
    ca: authority.certificatePem,
    ...adminTls,
  })
  return {
    ask: (method, path, body, type = 'application/json') =>
      line.ask(method, path, [body === undefined ? `Accept: ${type}` : `Content-Type: ${type}`], body),
    close: () => line.close(),
  }
}

/**
 * Deletes an object and removes its finalizers, since no controller runs here. Returns the bodies of failed requests.
 */
export async function removeObject(ask: SendRequest, path: string): Promise<string[]> {
  const answers = [await ask('DELETE', `${path}?gracePeriodSeconds=0`)]
  const left = await ask('GET', path)
  if (left.status !== 404) {
    const free = async (place: string, free: (object: ReturnType<typeof JSON.parse>) => void) => {
      const object = JSON.parse((await ask('GET', path)).body)
      free(object)
      answers.push(await ask('PUT', place, JSON.stringify(object)))
    }
    await free(path, ({ metadata }) => Object.assign(metadata, { finalizers: [] }))
    if (JSON.parse(left.body).kind === 'Namespace') {
      await free(`${path}/finalize`, ({ spec }) => Object.assign(spec, { finalizers: [] }))
    }
    if ((await ask('GET', path)).status !== 404) answers.push({ status: 500, body: 'it stays' })
  }
  return answers.filter(({ status }) => status >= 300).map(({ body }) => body)
}
