import { afterAll, beforeAll, describe, expect, test } from 'bun:test'
import { randomBytes } from 'node:crypto'
import { ClusterOfThree } from '../lab/cluster-of-three.ts'
import { NumberedWriter } from '../lab/numbered-writer.ts'
import { readRuntime } from '../lab/runtime-view.ts'
import type { Server } from '../lab/server.ts'
import { SmallDisk } from '../lab/small-disk.ts'
import { until } from '../lab/until.ts'
import { deployWebDaemon } from '../lab/web-daemon.ts'

const largeConfigMaps = JSON.stringify({
  apiVersion: 'v1',
  kind: 'List',
  items: Array.from({ length: 10 }, () => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { generateName: 'large-' },
    data: { text: randomBytes(150_000).toString('base64') },
  })),
})

describe("the leader's disk is full", () => {
  let cluster: ClusterOfThree
  const disks = new Map<Server, SmallDisk>()
  let writer: NumberedWriter
  let writable: Server[]

  beforeAll(async () => {
    cluster = await ClusterOfThree.open('full', {
      async prepare(server) {
        disks.set(server, await SmallDisk.mount(server.dataDirectory, 1500))
      },
    })
    await deployWebDaemon(cluster.servers[0]!)
    writable = [...cluster.servers]
    writer = new NumberedWriter(() => writable, 'n')
  }, 240_000)

  afterAll(async () => {
    await writer?.end()
    for (const [server, disk] of disks) {
      await disk.free()
      await server.remove()
      await disk.unmount()
    }
    await cluster?.close()
  }, 180_000)

  test('another server leads, the pods keep running, and the node recovers when there is room', async () => {
    const leader = await cluster.leader()
    const disk = disks.get(leader)!
    writable = cluster.servers.filter((server) => server !== leader)
    // The running node releases half of its reserve, and that is filled too. The log's current segment is
    // preallocated, so the node only notices the full disk once large writes have used that up.
    await until('the node ends', async () => {
      await disk.fill()
      // A write that is under way when the leader ends may fail.
      await writable[0]!.kubectl(['create', '-f', '-'], { stdin: largeConfigMaps }).catch(() => undefined)
      return (await leader.status().catch(() => undefined)) === undefined
    })
    expect(await leader.ended()).not.toBe(0)
    expect(await leader.logTail()).toMatch(/no space left|disk is full/)
    const before = writer.acknowledged.length
    await until('the others write', async () => writer.acknowledged.length > before + 5)
    expect((await readRuntime(leader)).runningContainers).toHaveLength(1)
    await leader.start()
    await leader.ready()
    await disk.free()
    await cluster.whole()
    writable = [...cluster.servers]
    for (const server of cluster.servers) {
      await until(`${server.name} has it all`, async () => (await writer.missingAt(server)).length === 0)
    }
    expect((await readRuntime(leader)).runningContainers).toHaveLength(1)
  }, 300_000)
})
