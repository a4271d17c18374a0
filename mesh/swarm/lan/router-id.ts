import { readFileSync } from 'node:fs'

/**
 * Identifies the local network by a hash of the default router's MAC address, since many networks use the same private
 * range. Undefined without a default route, and until the kernel has resolved the router.
 */
export function readRouterId(): string | undefined {
  try {
    return routerIdOf(readFileSync('/proc/self/net/route', 'utf8'), readFileSync('/proc/self/net/arp', 'utf8'))
  } catch {
    // Some sandboxes hide these files. Sites are then found without the router.
    return undefined
  }
}

export function routerIdOf(routeTable: string, arpTable: string): string | undefined {
  const rows = (table: string): string[][] => table.split('\n').map((row) => row.split(/\s+/))
  const defaults = rows(routeTable).filter((row) => row[1] === '00000000' && row[7] === '00000000')
  const [device, , gateway = ''] = defaults.sort((a, b) => Number(a[6]) - Number(b[6]))[0] ?? []
  const address = Buffer.from(gateway, 'hex').reverse().join('.')
  const mac = rows(arpTable).find((row) => row[0] === address && row[5] === device)?.[3]
  return mac === undefined || mac === '00:00:00:00:00:00' ? undefined : Bun.hash.crc32(mac).toString(16)
}
