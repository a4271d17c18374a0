import { existsSync, readFileSync } from 'node:fs'
import type { Socket } from 'node:net'

const tables = ['/proc/net/tcp', '/proc/net/tcp6']

/**
 * Whether Linux lists the other end of a loopback connection under another user, except root. False on other systems,
 * and for a browser on the Windows side of WSL.
 */
export function isOtherUser({ localPort = 0, remotePort = 0 }: Socket): boolean {
  const suffix = (port: number): string => `:${port.toString(16).toUpperCase().padStart(4, '0')}`
  return tables
    .filter((table) => existsSync(table))
    .flatMap((table) => readFileSync(table, 'latin1').split('\n'))
    .some((line) => {
      const [, from, to, , , , , uid] = line.trim().split(/\s+/)
      const isClient = from?.endsWith(suffix(remotePort)) && to?.endsWith(suffix(localPort))
      return isClient && ![0, process.getuid!()].includes(Number(uid))
    })
}
