import { BlockList, isIP } from 'node:net'

export const hostOf = (url: URL): string => url.hostname.replace(/^\[|\]$/g, '')
export const portOf = (url: URL): number => Number(url.port || (url.protocol === 'https:' ? 443 : 80))

/** The administrator's proxy for a URL, chosen by the rules of Go's HTTP client, which containerd uses. Pure. */
export function upstreamProxy(target: URL, environment: NodeJS.ProcessEnv): URL | undefined {
  const variable = (name: string) => environment[name] || environment[name.toLowerCase()] || ''
  const proxy =
    variable(target.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY') ||
    (/^socks/.test(variable('ALL_PROXY')) ? '' : variable('ALL_PROXY'))
  const exceptions = variable('NO_PROXY').toLowerCase().split(',')
  if (proxy === '' || exceptions.some((entry) => matches(entry.trim(), target))) return undefined
  return URL.parse(proxy.includes('://') ? proxy : `http://${proxy}`) ?? undefined
}

/** This process's proxy for a URL. Loopback never has one. */
export const hostProxy = (target: URL): URL | undefined =>
  /^(localhost|127\.[\d.]+|::1)$/.test(hostOf(target)) ? undefined : upstreamProxy(target, process.env)

function matches(entry: string, target: URL): boolean {
  const host = hostOf(target)
  if (entry === '*' || entry === host) return true
  const [network = '', bits] = entry.split('/')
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
