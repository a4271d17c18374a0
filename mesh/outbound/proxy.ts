import { BlockList, isIP } from 'node:net'
import { unescape as percentDecoded } from 'node:querystring'
import { OutboundError } from './failure.ts'

export const hostOf = (url: URL): string => url.hostname.replace(/^\[|\]$/g, '')
export const portOf = (url: URL): number => Number(url.port || (url.protocol === 'https:' ? 443 : 80))
export const loginOf = ({ username, password }: URL): string =>
  `Proxy-Authorization: Basic ${Buffer.from(percentDecoded(`${username}:${password}`)).toString('base64')}`

/** The variables to pass on to another program. They may contain a password. */
export const proxyVariables = (environment: NodeJS.ProcessEnv): Record<string, string> =>
  Object.fromEntries(
    ['HTTP_PROXY', 'HTTPS_PROXY', 'NO_PROXY', 'http_proxy', 'https_proxy', 'no_proxy'].flatMap((name) =>
      environment[name] === undefined ? [] : [[name, environment[name]]],
    ),
  )

/** The administrator's proxy for a URL, chosen by the rules of Go's HTTP client, which containerd uses. Pure. */
export function upstreamProxy(target: URL, environment: NodeJS.ProcessEnv): string | undefined {
  const variable = (name: string) => environment[name] || environment[name.toLowerCase()] || ''
  const proxy =
    variable(target.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY') ||
    (/^socks/.test(variable('ALL_PROXY')) ? '' : variable('ALL_PROXY'))
  const exceptions = variable('NO_PROXY').toLowerCase().split(',')
  if (proxy === '' || exceptions.some((entry) => matches(entry.trim(), target))) return undefined
  return proxy.includes('://') ? proxy : `http://${proxy}`
}

/**
 * This process's proxy for a URL. Loopback never has one. Where curl and Bun's fetch differ from Go, it follows them: lower-case
 * variables win, spaces also separate exceptions, and dots around a name are ignored.
 */
export function hostProxy(target: URL, environment: NodeJS.ProcessEnv = process.env): string | undefined {
  if (/^(localhost|127\.[\d.]+|::1)$/.test(hostOf(target))) return undefined
  const [HTTP_PROXY, HTTPS_PROXY, ALL_PROXY, exceptions = ''] = [
    'http_proxy',
    'https_proxy',
    'all_proxy',
    'no_proxy',
  ].map((name) => (environment[name] || environment[name.toUpperCase()])?.replace(/^(""|'')$/, ''))
  const NO_PROXY = exceptions
    .split(/[\s,]/)
    .map((entry) => entry.replace(/^\.|\.$/g, ''))
    .join()
  const url = new URL(target)
  url.hostname = url.hostname.replace(/\.$/, '')
  return upstreamProxy(url, { HTTP_PROXY, HTTPS_PROXY, ALL_PROXY, NO_PROXY })
}

/** Throws OutboundError for a malformed setting, so that no request bypasses the proxy by mistake. */
export function usableProxy(text: string | undefined): URL | undefined {
  if (text === undefined) return undefined
  const url = URL.parse(text)
  if (url && /^https?:$/.test(url.protocol) && !(url.pathname + url.search + url.hash).includes('@')) return url
  const expected = 'expected http://USER:PASSWORD@HOST:PORT, with special characters percent-encoded'
  throw new OutboundError(`HTTPS_PROXY or HTTP_PROXY is invalid: ${expected}`, 'proxy')
}

function matches(entry: string, target: URL): boolean {
  const host = hostOf(target)
  if (entry === '*' || entry === host) return true
  const [network = '', bits = isIP(entry) === 6 ? '128' : undefined] = entry.split('/')
  if (bits !== undefined) {
    const [family, maxBits] = isIP(network) === 6 ? (['ipv6', 128] as const) : (['ipv4', 32] as const)
    if (!isIP(host) || isIP(host) !== isIP(network) || !/^\d+$/.test(bits) || Number(bits) > maxBits) return false
    const list = new BlockList()
    list.addSubnet(network, Number(bits), family)
    return list.check(host, family)
  }
  const port = `:${portOf(target)}`
  const name = (entry.endsWith(port) ? entry.slice(0, -port.length) : entry).replace(/^\*\./, '.')
  if (name === target.hostname) return true
  return name !== '' && !isIP(host) && host.endsWith(name.startsWith('.') ? name : `.${name}`)
}
