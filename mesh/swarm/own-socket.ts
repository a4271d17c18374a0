import { networkInterfaces } from 'node:os'
import type { Address } from 'hyperdht'

/** Whether the address leads to this machine's socket on `ownPort`. Servers at different sites often have the same private address. */
export function isOwnSocket({ host, port }: Address, ownPort: number): boolean {
  if (port !== ownPort) return false
  return Object.values(networkInterfaces()).some((list) => list?.some(({ address }) => address === host))
}
