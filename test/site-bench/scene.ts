import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { runningSince } from '../lab/runtime-view.ts'
import type { Server } from '../lab/server.ts'
import { isServing, type Shop } from '../lab/sites/shop.ts'

export interface SceneContext {
  /** Started, and without workloads. */
  shop: Shop
  /** Prints a line of progress. */
  print(line: string): void
  /** Throws if the benchmark is interrupted. */
  rest(seconds: number): Promise<void>
}

export const secondsSince = (startMs: number): number => Math.round((Date.now() - startMs) / 100) / 10

export function untilServing(shop: Shop, server: Server, count: number): Promise<void> {
  return shop.until(`${server.name} sees exactly ${count} pods, all ready`, async () => {
    const pods = await shop.pods(server)
    return pods.length === count && pods.every(isServing)
  })
}

/** Differs after any container has started or stopped. The last allocated pod address reveals pods that are gone again. */
export async function containerFingerprint(servers: Server[]): Promise<string[]> {
  const lines = servers.map(async (server) => {
    const directory = join(server.dataDirectory, 'network', 'pod-addresses', 'skein')
    const lastAddresses = readdirSync(directory)
      .filter((name) => name.startsWith('last_reserved_ip'))
      .map((name) => readFileSync(join(directory, name), 'utf8'))
    return [server.name, ...lastAddresses, ...Object.keys(await runningSince(server)).sort()].join(' ')
  })
  return Promise.all(lines)
}

export async function untilConnected(shop: Shop): Promise<void> {
  for (const server of shop.cluster.servers) await shop.untilState(server, 'connected')
}

export async function openBranch(shop: Shop): Promise<void> {
  await shop.cutLine()
  for (const server of shop.servers) await shop.untilState(server, 'branch')
}

export async function conflictNames({ office }: Shop): Promise<string[]> {
  const names = await office.kubectl(['get', 'conflicts', '-o', 'jsonpath={.items[*].metadata.name}'])
  return names.split(' ').filter(Boolean)
}
