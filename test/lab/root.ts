import { accessSync, constants, existsSync, readFileSync } from 'node:fs'

/** CAP_NET_ADMIN and CAP_SYS_ADMIN. */
const needed = (1n << 12n) | (1n << 21n)
const capabilities = BigInt(`0x${/^CapEff:\s*(\w+)/m.exec(readFileSync('/proc/self/status', 'utf8'))![1]}`)

/** Outside a user namespace, and with writable kernel settings. `has_full_root` of the scripts has the same rule. */
function isPrivileged(): boolean {
  try {
    accessSync('/proc/sys/net/ipv4/ip_forward', constants.W_OK)
  } catch {
    return false
  }
  return !existsSync('/proc/self/uid_map') || readFileSync('/proc/self/uid_map', 'utf8').includes('4294967295')
}

/**
 * Whether this process is root and may create namespaces and mounts. Use as-root.ts for single tests that need root, and
 * import needs-root.ts if a whole file does. `scripts/test` runs files that import neither without these capabilities.
 */
export const hasRoot: boolean = process.geteuid!() === 0 && (capabilities & needed) === needed && isPrivileged()
