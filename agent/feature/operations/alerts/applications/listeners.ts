/** The TCP ports on which a container's network namespace listens, read from /proc without a connection to the application. */
import { readdir, readFile } from 'node:fs/promises'

export interface Listener {
  port: number
  isLoopback: boolean
}

const listening = '0A'
/** 127.0.0.0/8, ::1 and ::ffff:127.0.0.0/104, in the kernel's little-endian words. */
const loopback = /^(?:[0-9A-F]{6}7F|0{24}01000000|0{16}FFFF0000[0-9A-F]{6}7F)$/

/** The process may have ended, and a host without IPv6 has no tcp6. */
const read = (file: string): Promise<string> => readFile(file, 'latin1').catch(() => '')

export async function listenersOf(pid: number): Promise<Listener[]> {
  const tables = await Promise.all(['tcp', 'tcp6'].map((table) => read(`/proc/${pid}/net/${table}`)))
  return tables
    .flatMap((table) => table.split('\n'))
    .flatMap((line) => {
      const [, local = '', , state] = line.trim().split(/ +/, 4)
      const [address = '', port = ''] = local.split(':')
      return state === listening ? { port: Number.parseInt(port, 16), isLoopback: loopback.test(address) } : []
    })
}

/** One process of each container, by the container's ID, which every runtime puts in the name of its cgroup. */
export async function containerProcesses(): Promise<Map<string, number>> {
  const found = new Map<string, number>()
  for (const pid of (await readdir('/proc')).map(Number).filter(Boolean)) {
    for (const [id] of (await read(`/proc/${pid}/cgroup`)).matchAll(/[0-9a-f]{64}/g)) found.getOrInsert(id, pid)
  }
  return found
}
