import { afterAll, beforeAll, describe, expect, test } from 'bun:test'
import { existsSync } from 'node:fs'
import { copyFile, readdir, rm, truncate } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { recoveryPreviewCall } from '../../agent/cluster/recovery/rpc.ts'
import { askAdmin } from '../../agent/framework/admin-socket/client.ts'
import { dataDirectoryAt } from '../../agent/framework/data-directory.ts'
import { nativeNode } from '../../mesh/hypercore-store/test/native-peer/native-peer.ts'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'
import { Random } from '../random/random.ts'

const watcher = join(import.meta.dir, '../kubectl/client-node-watcher.mjs')

describe('a cluster restored from a snapshot on a server that has nothing else', () => {
  let lab: Lab
  let server: Server
  let informer: Bun.Subprocess<'ignore', 'pipe', 'inherit'>
  /** What the informer of a client of before has, newest last. */
  const seen: string[] = []
  const file = (name: string) => join(server.directory, name)

  beforeAll(async () => {
    lab = await Lab.forTest('restore')
    server = await lab.publicServer('s1', 1)
    await server.start(['--recovery-key-file', file('recovery-key')])
    await server.ready()
    await server.writeKubeconfig()
    await copyFile(server.kubeconfig, file('client-kubeconfig'))
    for (const name of ['one', 'two']) await server.kubectl(['create', 'configmap', name])
    const program = [await nativeNode(), watcher, file('client-kubeconfig')]
    informer = Bun.spawn(server.host.command(program), { stdin: 'ignore', stdout: 'pipe', stderr: 'inherit' })
    void collectLines(informer.stdout, seen)
    await until('the informer has a list', async () => seen.at(-1) === names('one', 'two'))
  }, 120_000)

  afterAll(async () => {
    informer?.kill()
    await informer?.exited
    await lab.close()
  }, 60_000)

  test('an informer of before goes on: it forgets what came after the snapshot, and hears what comes now', async () => {
    const place = ['--data-dir', server.dataDirectory]
    const saved = await server.skein(['backup', 'save', file('snapshot'), ...place])
    expect(saved.stderr).toBe('')
    await server.kubectl(['create', 'configmap', 'late'])
    await until('the informer hears it', async () => seen.at(-1) === names('late', 'one', 'two'))
    await server.remove()
    await rm(server.kubeconfig)

    const keys = ['--recovery-key-file', file('recovery-key')]
    const name = ['--name', server.name]
    const restored = await server.skein(['backup', 'restore', file('snapshot'), ...keys, ...name, ...place])
    expect(restored.exitCode).toBe(0)
    await server.start()
    await server.ready()
    await until('the informer has the list of then', async () => seen.at(-1) === names('one', 'two'))
    await server.writeKubeconfig()
    await server.kubectl(['create', 'configmap', 'new'])
    await until('the informer hears what is new', async () => seen.at(-1) === names('new', 'one', 'two'))
  }, 240_000)
})

/** Ways in which a disk loses the file of a state. */
const damages: Record<string, (file: string) => Promise<unknown>> = {
  lost: (file) => rm(file),
  cut: (file) => truncate(file, Math.floor(Bun.file(file).size / 2)),
  overwritten: (file) => Bun.write(file, 'no database'.repeat(5000)),
  'lost with its log': async (file) => {
    for (const folder of [dirname(file), join(dirname(file), '../operations')]) await rm(folder, { recursive: true })
  },
  zeros: async (file) => Bun.write(file, (await Bun.file(file).bytes()).fill(0, 8192, 65_536)),
}

describe('a restored cluster of three', () => {
  const seed = Number(process.env.SEED ?? Date.now() % 1_000_000)
  const random = new Random(seed)
  let lab: Lab
  let servers: Server[]
  const first = () => servers[0]!
  const namesOn = async (server: Server) => {
    const listed = await server.kubectl(['get', 'configmaps', '-o', 'jsonpath={.items[*].metadata.name}'])
    return JSON.stringify(listed.split(' ').sort())
  }
  const votersOn = async (server: Server) => (await server.status().catch(() => undefined))?.quorum?.voters.length
  const dataOf = ({ dataDirectory }: Server) => dataDirectoryAt(dataDirectory)
  const recover = (server: Server) => server.ask('recover', '--from-this-node', '--cluster-name', 'skein')
  const noMajority = (server: Server) =>
    until('the node knows that it is alone', async () => {
      const outlook = await askAdmin(dataOf(server).adminSocket, recoveryPreviewCall)
      return !outlook.majorityAnswers
    })

  beforeAll(async () => {
    lab = await Lab.forTest('restored')
    const flags = ['--dht', 'none']
    servers = []
    for (const number of [1, 2, 3]) servers.push(await lab.publicServer(`s${number}`, number, { flags }))
    const snapshot = join(first().directory, 'snapshot')
    await first().start()
    await first().ready()
    await first().writeKubeconfig()
    for (const name of ['one', 'two']) await first().kubectl(['create', 'configmap', name])
    await first().ask('backup', 'save', snapshot, '--plain')
    await first().remove()
    await first().ask('backup', 'restore', snapshot, '--name', first().name)
    await first().start()
    await first().ready()
    const others = servers.slice(1)
    await first().pack(others)
    for (const server of others) await server.start()
    for (const server of servers) await server.ready(120_000)
    for (const server of servers) await server.writeKubeconfig()
    await until('three vote', async () => (await votersOn(first())) === 3)
  }, 400_000)

  afterAll(() => lab.close(), 120_000)

  test('a damaged state comes from another node, whichever node and damage it is', async () => {
    console.log(`seed ${seed}`)
    for (let round = 0; round < 8; round++) {
      const server = servers[random.integer(0, servers.length - 1)]!
      const [way, damage] = random.pick(Object.entries(damages))
      await server.end(random.chance(0.5) ? 'SIGKILL' : 'SIGTERM')
      await damage(dataOf(server).view)
      await server.start()
      await server.ready(120_000)
      expect([server.name, way, await namesOn(server)]).toEqual([server.name, way, names('one', 'two')])
    }
  }, 900_000)

  test('an order to recover is void when most voters are back, before a restart or after it', async () => {
    const [server, second, third] = servers as [Server, Server, Server]
    for (const isAway of [false, true]) {
      for (const other of [second, third]) await other.end('SIGKILL')
      await noMajority(server)
      expect(await recover(server)).toContain('at the next start')
      if (isAway) await server.end('SIGKILL')
      for (const other of [second, third]) await other.start()
      for (const other of [second, third]) await other.ready(120_000)
      if (!isAway) {
        await until('the order is gone', async () => !existsSync(dataOf(server).recoveryOrder))
        await server.end('SIGKILL')
      }
      await second.kubectl(['create', 'configmap', `since-${isAway}`])
      await server.start()
      await server.ready(120_000)
      expect(existsSync(dataOf(server).recoveryOrder)).toBe(false)
      expect(await votersOn(server)).toBe(3)
      expect(await namesOn(server)).toContain(`since-${isAway}`)
    }
  }, 600_000)

  test('alone for good it goes on with everything, and keeps the old log; its state lost, it says what to do', async () => {
    const [server, ...others] = servers as [Server, Server, Server]
    const before = await namesOn(server)
    for (const other of others) await other.end('SIGKILL')
    await noMajority(server)
    await recover(server)
    await server.end('SIGTERM')
    await server.start()
    await server.ready(120_000)
    expect(await namesOn(server)).toBe(before)
    const kept = join(dirname(dataOf(server).view), 'before')
    expect(await readdir(join(kept, (await readdir(kept))[0]!))).toContain('operations')

    await server.end('SIGTERM')
    await damages.zeros!(dataOf(server).view)
    await server.start()
    expect(await server.ended()).not.toBe(0)
    expect(await server.logTail()).toContain(
      'skein uninstall --state, which keeps volumes and images, then skein backup restore',
    )
    await server.remove()
    await server.ask('backup', 'restore', join(server.directory, 'snapshot'), '--name', server.name)
    await server.start()
    await server.ready(120_000)
    await server.writeKubeconfig()
    expect(await namesOn(server)).toBe(names('one', 'two'))
  }, 600_000)
})

/** Every cluster has the first in each namespace. */
function names(...rest: string[]): string {
  return JSON.stringify(['kube-root-ca.crt', ...rest].sort())
}

async function collectLines(stream: ReadableStream<Uint8Array<ArrayBuffer>>, lines: string[]): Promise<void> {
  let rest = ''
  for await (const text of stream.pipeThrough(new TextDecoderStream())) {
    const parts = (rest + text).split('\n')
    rest = parts.pop()!
    lines.push(...parts)
  }
}
