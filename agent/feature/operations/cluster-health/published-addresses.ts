/** The published addresses in `skein health`. Pure. */
import { tableText } from '../../../framework/command/table-text.ts'
import { type AddressState, addressReasons } from '../../network/addresses/index.ts'
import type { AddressHealth, ClusterHealth } from './shared/health.ts'

const maxRows = 8

export function withAddressStates(health: ClusterHealth, states: readonly AddressState[]): ClusterHealth {
  const addresses = states.map(
    ({ kind, namespace, name, host, address, state, reason, holder, sinceMs }): AddressHealth => ({
      kind,
      namespace,
      name,
      host,
      address,
      state,
      reason,
      holder,
      text: reason && addressReasons[reason],
      since: new Date(sinceMs).toISOString(),
    }),
  )
  // An outage becomes an incident only after some seconds, and scripts expect a healthy cluster to serve.
  const isDown = states.some(({ state, isMuted }) => state === 'down' && !isMuted)
  if (!isDown || health.state !== 'healthy' || health.incidents.length > 0) return { ...health, addresses }
  const unknown = [...health.unknown, 'an address has just stopped serving, and may recover']
  return { ...health, addresses, unknown, state: 'unknown' }
}

/** Without `isFull`, the addresses that serve are only counted. */
export function addressLines(addresses: readonly AddressHealth[], isFull: boolean): string[] {
  if (addresses.length === 0) return []
  const others = addresses.filter(({ state }) => state !== 'serving')
  const head = `Addresses: ${addresses.length - others.length} of ${addresses.length} serving`
  const rows = (isFull ? addresses : others.slice(0, maxRows)).map((one) => [
    one.host ? `${one.host} (${one.address})` : one.address,
    one.kind === 'API' ? 'API' : `${one.kind} ${one.namespace}/${one.name}`,
    one.holder ?? '-',
    one.text ? `${one.state}: ${one.text}` : one.state,
  ])
  if (rows.length === 0) return [head]
  const rest =
    !isFull && others.length > maxRows ? [`... and ${others.length - maxRows} more: see skein health --all`] : []
  return [head, ...tableText(['ADDRESS', 'FOR', 'NODE', 'STATE'], rows).split('\n'), ...rest]
}
