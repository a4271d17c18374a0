import { join } from 'node:path'
import { linesOf } from '../../agent/framework/admin-socket/client.ts'
import type { Server } from './server.ts'
import { until, untilEqual } from './until.ts'

/** Concurrent writes, which the leader can pack into batches, and a record of those that were acknowledged. */
export class WriteBursts {
  readonly acknowledged: string[] = []
  #runs = 0

  /** Writes through each of the servers, from before the action until it has ended. */
  async during(servers: readonly Server[], action?: () => Promise<unknown>): Promise<void> {
    const script = join(import.meta.dir, 'burst-writer.ts')
    const children = servers.map(({ host, kubeconfig }) =>
      Bun.spawn(host.command([process.execPath, script, kubeconfig, `burst-${this.#runs++}`])),
    )
    const counts = servers.map(() => 0)
    const reading = children.map(async ({ stdout }, index) => {
      for await (const name of linesOf(stdout)) {
        this.acknowledged.push(name)
        counts[index]!++
      }
    })
    try {
      await until('every server takes writes', () => counts.every((count) => count >= 32))
      await action?.()
    } finally {
      for (const child of children) child.kill()
      await Promise.all(reading)
    }
  }

  /** Waits until each server has every acknowledged object with its value. */
  async expectOn(servers: readonly Server[]): Promise<void> {
    for (const server of servers) {
      const missing = async (): Promise<number> => {
        const list = await server.kubectl(['get', '--raw', '/api/v1/namespaces/default/configmaps']).catch(() => '{}')
        const items: { metadata: { name: string }; data: { name?: string } }[] = JSON.parse(list).items ?? []
        const values = new Map(items.map(({ metadata, data }) => [metadata.name, data.name]))
        return this.acknowledged.filter((name) => values.get(name) !== name).length
      }
      await untilEqual(`the number of writes that ${server.name} lacks`, missing, 0)
    }
  }
}
