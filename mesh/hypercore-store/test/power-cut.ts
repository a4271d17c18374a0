import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { Random } from '../../../test/random/random.ts'
import { LogStore } from '../engine/log-store.ts'
import { segmentOf } from '../wal/segment.ts'
import { batchOf, contentAfter } from './batches.ts'
import { contentOf } from './content.ts'
import { smallSizes } from './fuzz.ts'
import { type Call, decodeRecording, UnsafeDisk } from './recording.ts'
import { shimLibrary } from './shim.ts'

/** Enough to fill a segment. */
const furtherBatches = 60

/** Of each life that ends by a kill. */
const maxSyncs = 60

/** For this many random cuts, there is one more in the middle of a write to the log. */
const cutsPerTear = 4
const sectorBytes = 512

interface PowerCuts {
  /** Written in all lives together. */
  batches: number
  cuts: number
  seed: number
  /** Times that the process is killed between a write and its sync, and started again. */
  kills?: number
  /** A planted break, which must be noticed: what was found is believed before it is synced. */
  isOpenedUnsynced?: boolean
}

/** What the processes did to their directory, and where in it each one began. */
interface Recorded {
  calls: Call[]
  starts: number[]
}

async function recordLives(directory: string, options: PowerCuts, random: Random): Promise<Recorded> {
  const { batches, kills = 0, isOpenedUnsynced } = options
  const recorded: Recorded = { calls: [], starts: [] }
  const record = `${directory}.record`
  for (let life = 0; life <= kills; life++) {
    const isKilled = life < kills
    const child = Bun.spawn([process.execPath, join(import.meta.dir, 'batch-writer.ts'), directory, String(batches)], {
      env: {
        ...process.env,
        LD_PRELOAD: await shimLibrary(),
        SHIM_DIRECTORY: directory,
        SHIM_RECORD: record,
        ...(isKilled && { SHIM_KILL_SYNC: String(1 + random.below(maxSyncs)) }),
      },
    })
    const code = await child.exited
    if (code !== 0 && !(isKilled && child.signalCode === 'SIGKILL')) throw new Error('batch-writer.ts failed')
    const calls = decodeRecording(Buffer.from(await Bun.file(record).arrayBuffer()))
    await rm(record)
    const firstWrite = calls.findIndex(({ kind }) => kind === 'write')
    const isKept = ({ kind }: Call, index: number) => !isOpenedUnsynced || index > firstWrite || kind !== 'sync'
    recorded.starts.push(recorded.calls.length)
    recorded.calls.push(...calls.filter(isKept))
  }
  return recorded
}

/**
 * Records runs of batch-writer.ts, cuts the power at `cuts` points of them and within some writes, and opens what is left each
 * time; throws when an acknowledged batch is lost, or half of one is there. Gives the number of torn tails met.
 */
export async function cutPower(options: PowerCuts): Promise<number> {
  const { cuts, seed } = options
  const root = await mkdtemp('/dev/shm/hypercore-store-power-')
  try {
    const directory = join(root, 'recorded')
    await mkdir(directory)
    const random = new Random(seed)
    const { calls, starts } = await recordLives(directory, options, random)
    // The worst moment first: a process has just answered for what it found.
    const answered = starts.map((start) => calls.findIndex(({ path }, at) => at >= start && isAnswer(path)) + 1)
    const pointOf = (_: unknown, index: number) =>
      index < cuts / 2 && starts.length > 1 ? answered[index % answered.length]! : random.below(calls.length)
    // Threads interleave differently in each recording, and few random cuts tear a record, so some cuts aim at one.
    const logWrites = calls.flatMap((call, at) => (isLongLogWrite(call) ? [at] : []))
    const tears = Array.from({ length: cuts / cutsPerTear }, () => random.pick(logWrites))
    const points = [...Array.from({ length: cuts }, pointOf), ...tears].sort((a, b) => a - b)
    const disk = new UnsafeDisk(directory)
    let acknowledged = 0
    let done = 0
    let torn = 0
    for (const [index, point] of points.entries()) {
      for (; done < point; done++) {
        const call = calls[done]!
        if (isAnswer(call.path)) acknowledged = Math.max(acknowledged, call.offset)
        else disk.apply(call)
      }
      const copy = join(root, `cut-${index}`)
      const files = disk.afterPowerCut(random)
      if (tears.includes(point)) writeFirstSectors(files, calls[point]!)
      await mkdir(copy)
      for (const [path, bytes] of files) await writeFile(join(copy, basename(path)), bytes)
      torn += await check(copy, acknowledged, `seed ${seed}, cut ${index} at call ${point} of ${calls.length}`)
      await rm(copy, { recursive: true })
    }
    return torn
  } finally {
    await rm(root, { recursive: true })
  }
}

function isLongLogWrite({ kind, path, data }: Call): boolean {
  const isSegment = segmentOf(basename(path)) !== undefined
  return kind === 'write' && isSegment && data.subarray(2 * sectorBytes).some((byte) => byte !== 0)
}

/** The power fails when this write has reached the end of its second sector. */
function writeFirstSectors(files: Map<string, Buffer>, { path, offset, data }: Call): void {
  data.copy(files.get(path)!, offset, 0, 2 * sectorBytes - (offset % sectorBytes))
}

function isAnswer(path: string): boolean {
  return basename(path) === 'ACKNOWLEDGED'
}

/** Opens, looks, goes on writing, and opens again. Gives how often a torn tail was met. */
async function check(directory: string, acknowledged: number, where: string): Promise<number> {
  let torn = 0
  const open = async (): Promise<LogStore> => {
    const store = new LogStore(directory, { sizes: smallSizes, onTornTail: () => torn++ })
    await store.open().catch((error: Error) => {
      throw new Error(`${where}: ${error.message}`)
    })
    return store
  }
  const store = await open()
  let number = 0
  try {
    number = await wholeBatches(store, where)
    if (number < acknowledged)
      throw new Error(`${where}: batch ${acknowledged} was acknowledged, ${number} is the last`)
    for (let next = number + 1; next <= number + furtherBatches; next++) await store.write(batchOf(next), false)
  } finally {
    await store.close()
  }
  const tornBefore = torn
  const again = await open()
  try {
    if (torn > tornBefore) throw new Error(`${where}: the log was torn once more`)
    const reached = await wholeBatches(again, `${where}, opened again`)
    if (reached !== number + furtherBatches)
      throw new Error(`${where}: ${reached} batches after going on from ${number}`)
  } finally {
    await again.close()
  }
  return torn
}

/** The number of the last batch; throws unless all up to it are there, and nothing else. */
async function wholeBatches(store: LogStore, where: string): Promise<number> {
  const content = await contentOf(store)
  const number = Number(content.get('number') ?? 0)
  const wanted = contentAfter(number)
  const isWhole = content.size === wanted.size && [...wanted].every(([key, value]) => content.get(key) === value)
  if (!isWhole) throw new Error(`${where}: what is here is not what the batches up to ${number} make`)
  return number
}
