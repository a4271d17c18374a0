/** The `host` of a probe or hook, which the node dials from its own network. */
import { lookup } from 'node:dns/promises'
import { isIP } from 'node:net'
import { networkInterfaces } from 'node:os'
import type { Container, HTTPGetAction, Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { formatAddress, parseAddress } from '../../network/address/address.ts'
import { EgressFilter } from '../../network/address/egress-filter.ts'
import { portNumber } from './http-get.ts'

/**
 * The address to connect to. A name is resolved only here, so it cannot resolve differently after the check. Throws for
 * addresses that the pod itself could not reach: the node's own sockets and link-local addresses.
 */
export async function checkedHost({ spec, metadata }: Pod, host: string, port: number): Promise<string> {
  const isOwnPort = spec?.containers?.some(({ ports }) => ports?.some(({ hostPort }) => hostPort === port))
  // The administrator controls both through Pod Security.
  if (spec?.hostNetwork || isOwnPort) return host
  const found = isIP(host) ? [{ address: host, family: 0 }] : await lookup(host, { all: true })
  const parsed = parseAddress((found.find(({ family }) => family === 4) ?? found[0])?.address ?? '')
  const hostAddresses = Object.values(networkInterfaces()).flatMap((all = []) => all.map(({ address }) => address))
  const address = parsed ? formatAddress(parsed) : ''
  if (new EgressFilter([], [], { hostAddresses }).allows(metadata?.namespace ?? '', address)) return address
  throw new Error(
    `the host ${host.slice(0, 253)} is the node itself or a link-local address: leave host out to reach the pod`,
  )
}

/** The same action, sent to the checked address with the original host name. */
export async function checkedAction(pod: Pod, action: HTTPGetAction, container: Container): Promise<HTTPGetAction> {
  const { host: name, httpHeaders = [] } = action
  if (!name) return action
  const port = portNumber(container, action.port)
  const host = await checkedHost(pod, name, port)
  if (host === name || isIP(name) || httpHeaders.some((header) => header.name.toLowerCase() === 'host'))
    return { ...action, host }
  return { ...action, host, httpHeaders: [...httpHeaders, { name: 'Host', value: `${name}:${port}` }] }
}
