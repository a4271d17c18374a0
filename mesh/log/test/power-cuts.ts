import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { Random } from '../../../test/random/random.ts'
import { type Call, decodeRecording, UnsafeDisk } from '../../hypercore-store/test/recording.ts'
import { shimLibrary } from '../../hypercore-store/test/shim.ts'

export interface PowerCuts {
  /** Run with the cores' directory and `seed`; after each step it makes `db/ACKNOWLEDGED` there as long as the step's number. */
  program: string
  /** Passed to the program after the seed. */
  extraArguments?: string[]
  /** The program starts on a copy of this directory, and not on an empty one. */
  from?: string
  cuts: number
  /** Points at which to cut in addition to the random ones. A point is a number of completed calls. */
  pointsIn?(calls: Call[]): number[]
  seed: number
  /** Opens what is left, and throws when it is not what `acknowledged` steps make, or the one after them. */
  check(directory: string, acknowledged: number): Promise<void>
}

/** Records what a program does to the disk, cuts the power at some points of it, and has each looked at. */
export async function cutPower(options: PowerCuts): Promise<void> {
  const { program, extraArguments = [], from, cuts, pointsIn, seed, check } = options
  const root = mkdtempSync('/dev/shm/skein-power-')
  try {
    const directory = join(root, 'recorded')
    const database = join(directory, 'db')
    mkdirSync(database, { recursive: true })
    if (from !== undefined) cpSync(from, directory, { recursive: true })
    const disk = diskWithFilesOf(database)
    const record = join(root, 'record')
    const shim = { LD_PRELOAD: await shimLibrary(), SHIM_DIRECTORY: database, SHIM_RECORD: record }
    const child = Bun.spawn([process.execPath, program, directory, `${seed}`, ...extraArguments], {
      env: { ...process.env, ...shim },
    })
    if ((await child.exited) !== 0) throw new Error(`${program} failed`)
    const calls = decodeRecording(Buffer.from(await Bun.file(record).arrayBuffer()))
    const random = new Random(seed)
    let acknowledged = 0
    let done = 0
    const points = [...Array.from({ length: cuts }, () => random.below(calls.length)), ...(pointsIn?.(calls) ?? [])]
    for (const point of points.sort((a, b) => a - b)) {
      for (; done < point; done++) {
        const call = calls[done]!
        if (basename(call.path) === 'ACKNOWLEDGED') acknowledged = Math.max(acknowledged, call.offset)
        else disk.apply(call)
      }
      const left = mkdtempSync(join(root, 'cut-'))
      mkdirSync(join(left, 'db'))
      for (const [path, bytes] of disk.afterPowerCut(random)) writeFileSync(join(left, 'db', basename(path)), bytes)
      await check(left, acknowledged)
      rmSync(left, { recursive: true })
    }
  } finally {
    rmSync(root, { recursive: true })
  }
}

function diskWithFilesOf(directory: string): UnsafeDisk {
  const disk = new UnsafeDisk(directory)
  const sync = (path: string): void => disk.apply({ kind: 'sync', path, offset: 0, data: Buffer.alloc(0) })
  for (const name of readdirSync(directory)) {
    const path = join(directory, name)
    disk.apply({ kind: 'write', path, offset: 0, data: readFileSync(path) })
    sync(path)
  }
  sync(directory)
  return disk
}
