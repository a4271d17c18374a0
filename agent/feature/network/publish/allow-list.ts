import { isHostName, plainName } from '../../../network/address/host-name.ts'

/** What is published: a host name, for HTTP and TLS at ports 80 and 443; or a TCP port. */
export type Route = string | number

/** The ports at which clients are routed by host name. */
export const namePorts = [80, 443]

/** The limit for one cluster. */
export const maxRoutes = 1024

/** What a tunnel server allows one cluster to publish. */
export interface AllowList {
  /** `shop.example.com`, or `*.example.com` for all names below it. */
  names: string[]
  ports: [first: number, last: number][]
}

export const isPort = (value: unknown): value is number =>
  Number.isInteger(value) && (value as number) >= 1 && (value as number) <= 65_535

export const routeText = (route: Route): string => (typeof route === 'number' ? `port ${route}` : route)

/** Splits a list at commas and white space. */
export const wordsOf = (text = ''): string[] => text.split(/[\s,]+/).filter(Boolean)

/** Names, ports and ranges of ports. Throws RangeError with one sentence. */
export function parseAllowList(text: string): AllowList {
  const allowance: AllowList = { names: [], ports: [] }
  const words = wordsOf(text).map(plainName)
  for (const word of words.length > 0 ? words : ['']) {
    const [first, last = first] = /^\d+(-\d+)?$/.test(word) ? word.split('-').map(Number) : []
    if (isPort(first) && isPort(last) && first <= last) allowance.ports.push([first, last])
    else if (first === undefined && isHostName(word.replace(/^\*\./, ''))) allowance.names.push(word)
    else
      throw new RangeError(
        `--allow-publish '${word}': expected names or ports such as shop.example.com, *.example.com, 2222 or 8000-8099`,
      )
  }
  return allowance
}

export function allows({ names, ports }: AllowList, route: Route): boolean {
  if (typeof route === 'number') return ports.some(([first, last]) => first <= route && route <= last)
  return names.some((name) => (name.startsWith('*.') ? route.endsWith(name.slice(1)) : route === name))
}
