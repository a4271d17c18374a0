import { readFileSync } from 'node:fs'

const capSysAdmin = 1n << 21n
const capabilities = BigInt(`0x${/^CapEff:\s*(\w+)/m.exec(readFileSync('/proc/self/status', 'utf8'))![1]}`)

/**
 * Whether this process is root and may create namespaces and mounts. Use as-root.ts for single tests that need root, and
 * import needs-root.ts if a whole file does. `scripts/test` runs files that import neither without these capabilities.
 */
export const hasRoot: boolean = process.geteuid!() === 0 && (capabilities & capSysAdmin) !== 0n
