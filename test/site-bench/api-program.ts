/** Arguments: a kubeconfig and a port. Sends each request that arrives by IPC to that port of this host's API. */
import type { ApiRequest, ApiResponse } from './host-api.ts'

const [kubeconfig, port] = Bun.argv.slice(2)
const text = await Bun.file(kubeconfig!).text()
const secret = (key: string) => atob(new RegExp(`${key}-data: *"?([^"\\s]+)`).exec(text)![1]!)
const tls = { ca: secret('certificate-authority'), cert: secret('client-certificate'), key: secret('client-key') }

async function respond({ method, path, body }: ApiRequest): Promise<ApiResponse> {
  const response = await fetch(`https://127.0.0.1:${port}${path}`, {
    method,
    body: JSON.stringify(body),
    headers: { 'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json' },
    tls,
    // Bun may repeat a request when a reused connection breaks, which would look like a doubled write.
    keepalive: method === 'GET',
    signal: AbortSignal.timeout(20_000),
  })
  return { status: response.status, body: await response.json() }
}

process.on('message', async ([id, request]: [number, ApiRequest]) => {
  process.send!([id, await respond(request).catch((error) => ({ status: 0, body: String(error) }))])
})
process.on('disconnect', () => process.exit())
