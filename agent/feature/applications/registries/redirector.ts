import { randomUUID } from 'node:crypto'
import { createCa, issueCertificate } from '../../../../mesh/identity/certificate.ts'
import type { PlannedEndpoint } from './pull-plan.ts'
import { rewritten } from './rewrite.ts'

type FindEndpoint = (registry: string, index: number) => PlannedEndpoint | undefined

export interface Redirector {
  caPem: string
  /** Stands in for an endpoint of a registry. If there is no such endpoint, it responds like a registry that is down. */
  urlOf(registry: string, index: number): string
  stop(): Promise<void>
}

/**
 * Only k3s's fork of containerd has rewrites. This server on loopback redirects each request to the rewritten URL, so
 * containerd still logs in and downloads by itself. It uses TLS because containerd lets an `http` host that has TLS
 * settings fall back to plain text, which must not extend to the mirror.
 */
export async function startRedirector(find: FindEndpoint): Promise<Redirector> {
  // Valid from 2000 to 2049, because the machine's clock may be set after the start.
  const [nowMs, lifetimeMs] = [Date.UTC(2000, 0), Date.UTC(2049, 0) - Date.UTC(2000, 0)]
  const ca = await createCa('Skein registry rewrites', nowMs, lifetimeMs)
  const own = await issueCertificate(ca, {
    commonName: 'skein',
    addresses: ['127.0.0.1'],
    uses: ['server'],
    nowMs,
    lifetimeMs,
  })
  const prefix = randomUUID()
  const server = Bun.serve({
    hostname: '127.0.0.1',
    port: 0,
    tls: { cert: own.certificatePem, key: own.keyPem },
    fetch(request) {
      const { pathname, search } = new URL(request.url)
      const [, given, registry = '', index, ...rest] = pathname.split('/')
      const endpoint = given === prefix && find(Buffer.from(registry, 'base64url').toString(), Number(index))
      if (!endpoint) return new Response(null, { status: 503 })
      const repository = rewritten(rest.slice(0, -2).join('/'), endpoint.rewrites)
      const path = [...repository.split('/'), ...rest.slice(-2)].filter(Boolean).join('/')
      return new Response(null, { status: 307, headers: { location: `${endpoint.url}/${path}${search}` } })
    },
  })
  return {
    caPem: ca.certificatePem,
    urlOf: (registry, index) =>
      `https://127.0.0.1:${server.port}/${prefix}/${Buffer.from(registry).toString('base64url')}/${index}`,
    stop: () => server.stop(true),
  }
}
