import { isIP } from 'node:net'
import { hostOf, portOf } from '../../../../../mesh/outbound/proxy.ts'

/** The ports of a profile's contexts, at the API's ClusterIP. */
export const apiPorts = { main: 443, site: 444 }

export interface ApiAddress {
  address: string
  port: number
}

/** Undefined for a server that `skein connect add` cannot have written. */
export function apiAddressOf(server = ''): ApiAddress | undefined {
  const url = URL.parse(server)
  const isInside = url && isIP(hostOf(url)) && Object.values(apiPorts).includes(portOf(url))
  return isInside ? { address: hostOf(url), port: portOf(url) } : undefined
}
