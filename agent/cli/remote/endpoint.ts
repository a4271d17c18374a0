import { once } from 'node:events'
import { isIP, type Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { checkServerIdentity, connect } from 'node:tls'
import { tunnel } from '../../../mesh/outbound/connect.ts'
import { dial } from '../../../mesh/outbound/dial.ts'
import { hostCas } from '../../../mesh/outbound/host-cas.ts'
import { hostOf, hostProxy, portOf, usableProxy } from '../../../mesh/outbound/proxy.ts'
import type { Credentials } from './credentials.ts'
import type { Section } from './kubeconfig.ts'
import type { Environment } from './kubeconfig-files.ts'

/** The API server of a kubeconfig's cluster. */
export interface Endpoint {
  url: URL
  dial(signal: AbortSignal): Promise<Socket>
  /** Starts TLS, unless the URL is plain HTTP, as with `kubectl proxy`. */
  secure(socket: Duplex, credentials: Credentials, signal: AbortSignal): Promise<Duplex>
}

/** A response has no deadline, so TCP keepalives must notice a server that is gone. */
const keepAliveMs = 15_000

export function endpointOf(cluster: Section, env: Environment): Endpoint {
  // Responses are never compressed, which satisfies disable-compression.
  cluster.noteUnknown(
    'server',
    'certificate-authority',
    'certificate-authority-data',
    'insecure-skip-tls-verify',
    'tls-server-name',
    'proxy-url',
    'disable-compression',
    'extensions',
  )
  const server = cluster.text('server') ?? ''
  const url = URL.parse(server.includes('://') ? server : `https://${server}`)
  if (!url || !/^https?:$/.test(url.protocol) || url.username || url.search)
    throw cluster.invalid('server must be a URL such as https://HOST:6443')
  const ca = cluster.contents('certificate-authority')
  if (ca?.includes('-----BEGIN CERTIFICATE-----') === false)
    throw cluster.invalid('the CA is not a certificate in PEM format')
  const isInsecure = cluster.flag('insecure-skip-tls-verify')
  if (ca && isInsecure) throw cluster.invalid('both a CA and insecure-skip-tls-verify are set: remove one')
  const ownProxy = cluster.text('proxy-url')
  if (ownProxy && !/^https?:$/.test(URL.parse(ownProxy)?.protocol ?? ''))
    throw cluster.invalid('proxy-url must be an http:// or https:// URL; SOCKS is not supported')
  const host = cluster.text('tls-server-name') ?? hostOf(url)
  return {
    url,
    async dial(signal) {
      const proxy = usableProxy(ownProxy ?? hostProxy(url, env))
      const opening = proxy
        ? tunnel(proxy, `${url.hostname}:${portOf(url)}`, signal)
        : dial(hostOf(url), portOf(url), signal)
      return (await opening).setKeepAlive(true, keepAliveMs).setNoDelay()
    },
    async secure(socket, { cert, key }, signal) {
      if (url.protocol === 'http:') return socket
      const secured = connect({
        socket,
        host,
        cert,
        key,
        ca: ca ?? hostCas(),
        servername: isIP(host) ? undefined : host,
        rejectUnauthorized: !isInsecure,
        checkServerIdentity: (_host, certificate) => checkServerIdentity(host, certificate),
      })
      // The request reports later errors.
      await once(
        secured.on('error', () => {}),
        'secureConnect',
        { signal },
      )
      return secured
    },
  }
}
