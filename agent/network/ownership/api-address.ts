import type { ConfigMap } from '../../../api/schema/generated/types/core-v1.ts'
import { formatAddress, parseAddress } from '../address/address.ts'
import { isHostName, splitPort } from '../address/host-name.ts'
import { isAssignable } from '../address/private.ts'

/** The ConfigMap in kube-system: by the name of each node that was given `--api-address`, what it was given. */
export const apiAddressName = 'skein-api-address'

/** Where people reach the API of whichever node: an address is announced, a name only stands in certificates. */
export interface ApiAddress {
  host: string
  port: number
}

/** `192.168.1.10`, `[fd00::10]:443`, `api.example.com`; undefined for anything else. */
export function parseApiAddress(text: string): ApiAddress | undefined {
  const { host = '', port = 0 } = splitPort(text.toLowerCase(), 6443) ?? {}
  const address = parseAddress(host)
  if (address === undefined) return isHostName(host) ? { host, port } : undefined
  return isAssignable(address) ? { host: formatAddress(address), port } : undefined
}

export const apiAddressText = ({ host, port }: ApiAddress): string =>
  `${host.includes(':') ? `[${host}]` : host}:${port}`

/** Those of all nodes, each once. */
export function apiAddressesOf(data: ConfigMap['data'] = {}): ApiAddress[] {
  const texts = new Set(Object.values(data).flatMap((text) => text.split(/\s+/)))
  return [...texts].flatMap((text) => parseApiAddress(text) ?? [])
}
