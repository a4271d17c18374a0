/**
 * `scripts/bench mirror [--rounds 3] [--seconds 5] [--only NAME,...] [--executable dist/skein | --source]`: ext4 on a mirror
 * and a folder of the same disk, in alternating rounds. Both mirror processes share that disk, the CPUs and the loopback
 * device. Needs root and PostgreSQL.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { chmod, mkdir, rm } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { quantile } from '../../../scripts/benchmark/quantile.ts'
import { output } from '../../../test/lab/command.ts'
import { processUse } from '../../../test/lab/process-use.ts'
import { bulkMb, commitP99Ms, Database, readMbPerSecond, writeMbPerSecond } from './test/loads.ts'
import { createMirror, fromSource, Server } from './test/servers.ts'

const { values: options } = parseArgs({
  options: {
    rounds: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '5' },
    only: { type: 'string' },
    executable: { type: 'string', default: 'dist/skein' },
    source: { type: 'boolean' },
  },
})
const seconds = Number(options.seconds)
const isWanted = (name: string): boolean => options.only?.split(',').some((each) => name.startsWith(each)) ?? true
const program = options.source ? fromSource : { executable: resolve(options.executable), argv: ['skein-mirror'] }
const furtherVolumes = 50

interface Side {
  directory: string
  /** Another volume, or another folder. */
  neighbour: string
  /** The files whose cache must be dropped, apart from the one that is read. */
  images: string[]
  database?: Database
}

const measures: Record<string, (side: Side) => Promise<number>> = {
  'pgbench-1 tps': ({ database }) => database!.transactionsPerSecond(1, seconds),
  'pgbench-8 tps': ({ database }) => database!.transactionsPerSecond(8, seconds),
  'write MB/s': ({ directory }) => writeMbPerSecond(directory),
  'read MB/s': ({ directory, images }) => readMbPerSecond(directory, images),
  'p99-same ms': ({ directory }) => commitP99Ms(directory, directory, seconds),
  'p99-other ms': ({ directory, neighbour }) => commitP99Ms(directory, neighbour, seconds),
}

const procField = ({ process }: Server, file: string, name: string): number =>
  Number(new RegExp(`^${name}:\\s*(\\d+)`, 'm').exec(readFileSync(`/proc/${process.pid}/${file}`, 'utf8'))![1])

const memoryMb = ({ process }: Server): number => processUse(process.pid).ownMb
const cpuMs = ({ process }: Server): number => Math.round(1000 * processUse(process.pid).cpuSeconds)

const wakeUps = (server: Server): number =>
  readdirSync(`/proc/${server.process.pid}/task`).reduce(
    (sum, thread) => sum + procField(server, `task/${thread}/status`, 'voluntary_ctxt_switches'),
    0,
  )

await using primary = await Server.create(program)
await using standby = await Server.create(program)
await using cleanup = new AsyncDisposableStack()
const servers = [primary, standby]
const figures: string[] = []
const each = (read: (server: Server) => number): string =>
  servers.map((server) => read(server).toFixed(1)).join(' and ')

async function mirrored(volume: string, sizeMb: number): Promise<string> {
  await createMirror(primary, standby, volume, sizeMb)
  cleanup.defer(() => primary.unmount(volume))
  return primary.mount(volume, { format: true })
}

async function folder(name: string): Promise<string> {
  await mkdir(join(primary.directory, name))
  return join(primary.directory, name)
}

await chmod(primary.directory, 0o755)
const sides: Side[] = [
  { directory: await folder('folder'), neighbour: await folder('other-folder'), images: [] },
  {
    directory: await mirrored('first', 1536 + bulkMb),
    neighbour: await mirrored('second', 256 + bulkMb),
    images: [primary.files('first').image],
  },
]
if (isWanted('pgbench-1') || isWanted('pgbench-8'))
  for (const side of sides) side.database = cleanup.use(await Database.start(side.directory))

// The JIT compiler and the database's cache need a moment.
for (const { database } of sides) await database?.transactionsPerSecond(8, seconds)

const peaksMb = new Map<Server, number>()
const sampler = setInterval(() => {
  for (const server of servers) peaksMb.set(server, Math.max(peaksMb.get(server) ?? 0, memoryMb(server)))
}, 200)
cleanup.defer(() => clearInterval(sampler))

for (const [name, measure] of Object.entries(measures).filter(([name]) => isWanted(name))) {
  const rounds: [folder: number, mirror: number][] = []
  const cpuBeforeMs = servers.map(cpuMs)
  for (let round = 0; round < Number(options.rounds); round++) {
    const pair: [number, number] = [0, 0]
    for (const index of round % 2 === 0 ? [0, 1] : [1, 0]) {
      for (const { directory } of sides) await output(['sync', '--file-system', directory])
      pair[index] = await measure(sides[index]!)
    }
    rounds.push(pair)
  }
  const ratio = quantile(
    rounds.map(([plain, mirror]) => mirror / plain),
    0.5,
  )
  const usedMs = servers.map((server, index) => cpuMs(server) - cpuBeforeMs[index]!)
  const shown = rounds.map((pair) => pair.map((value) => value.toFixed(value < 100 ? 1 : 0)).join(' : ')).join(', ')
  console.log(
    `${name}: ratio ${ratio.toFixed(2)}; folder : mirror ${shown}; CPU ms ${usedMs.join(' and ')}; MB ${each(memoryMb)}`,
  )
  figures.push(`${name.split(' ')[0]} ${ratio.toFixed(2)}`)
}
console.log(`memory at its peak, primary and standby: ${each((server) => peaksMb.get(server) ?? memoryMb(server))} MB`)
figures.push(`peak MB ${Math.max(...peaksMb.values()).toFixed(0)}`)

if (isWanted('idle')) {
  for (const side of sides) await side.database?.[Symbol.asyncDispose]()
  await rm(join(sides[1]!.directory, 'bulk'), { force: true })
  for (const path of [sides[1]!.directory, sides[1]!.neighbour]) await output(['sync', '--file-system', path])
  // The last sweeps clear the write intents.
  await Bun.sleep(25_000)
  const written = (server: Server): number => procField(server, 'io', 'write_bytes')
  const before = new Map(servers.map((server) => [server, [written(server), wakeUps(server)] as const]))
  await Bun.sleep(20_000)
  const writtenBytes = servers.reduce((sum, server) => sum + written(server) - before.get(server)![0], 0)
  const woken = each((server) => wakeUps(server) - before.get(server)![1])
  console.log(`idle for 20 s: ${writtenBytes} bytes written, ${woken} wake-ups, ${each(memoryMb)} MB`)
  figures.push(`idle MB ${Math.max(...servers.map(memoryMb)).toFixed(0)}`, `idle bytes ${writtenBytes}`)
}

if (isWanted('volumes')) {
  const beforeMb = new Map(servers.map((server) => [server, memoryMb(server)]))
  for (let index = 0; index < furtherVolumes; index++) await mirrored(`further-${index}`, 16)
  await Bun.sleep(25_000)
  const perVolumeMb = servers.map((server) => ((memoryMb(server) - beforeMb.get(server)!) / furtherVolumes).toFixed(2))
  figures.push(`MB for each further volume ${perVolumeMb.join(' and ')}`)
}
console.log(`mirror: ${figures.join(', ')}`)
