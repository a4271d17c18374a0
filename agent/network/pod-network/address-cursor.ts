import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Address, addressAt, contains, formatAddress, parseAddress, parseCidr } from '../address/address.ts'
import { folderName } from './address-gc.ts'

/** Leaves room for the pods that a restored cluster does not know of. */
const maxSkipped = 100n

const numberOf = (address: Address): bigint => BigInt(`0x${Buffer.from(address).toString('hex')}`)
const textOf = (file: string): string => (existsSync(file) ? readFileSync(file, 'utf8') : '')

/**
 * Keeps new pods off the addresses of this node's former pods, to which other nodes may still send another application's requests.
 * The host-local plugin allocates in a circle for that reason, but loses its position with a power cut, an uninstall or a new disk.
 * @param podCidrs in the order of the CNI configuration
 * @param published the addresses of endpoints
 */
export function skipFormerAddresses(
  stateDirectory: string,
  podCidrs: readonly string[],
  published: readonly string[],
): void {
  const directory = join(stateDirectory, folderName)
  for (const [index, cidr] of podCidrs.map(parseCidr).entries()) {
    const own = published.flatMap((text) => parseAddress(text) ?? []).filter((address) => contains(cidr, address))
    const cursor = join(directory, `last_reserved_ip.${index}`)
    const files = [cursor, ...own.map((address) => join(directory, formatAddress(address)))]
    if (own.length === 0 || files.every(textOf)) continue
    const size = 1n << BigInt(cidr.address.length * 8 - cidr.prefixLength)
    const offset = offsetInLargestGap(
      own.map((address) => numberOf(address) % size),
      size,
    )
    mkdirSync(directory, { recursive: true, mode: 0o700 })
    writeFileSync(cursor, formatAddress(addressAt(cidr, offset)))
  }
}

function offsetInLargestGap(used: readonly bigint[], size: bigint): bigint {
  const { start, length } = used
    .toSorted((one, other) => Number(one - other))
    .map((start, at, all) => ({ start, length: (all[at + 1] ?? all[0]! + size) - start }))
    .reduce((largest, gap) => (gap.length > largest.length ? gap : largest))
  return (start + (length / 2n < maxSkipped ? length / 2n : maxSkipped)) % size
}
