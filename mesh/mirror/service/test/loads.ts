/** The loads of the mirror's benchmark. Each runs in a directory. */
import { existsSync, readdirSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { quantile } from '../../../../scripts/benchmark/quantile.ts'
import { output } from '../../../../test/lab/command.ts'

export const bulkMb = 512

export class Database {
  readonly #directory: string

  private constructor(directory: string) {
    this.#directory = directory
  }

  static async start(parent: string): Promise<Database> {
    const directory = join(parent, 'postgres')
    const database = new Database(directory)
    await output(['install', '--directory', '--owner', 'postgres', directory])
    await database.#run('initdb', '--auth', 'trust', '--no-sync', directory)
    await database.#run('pg_ctl', '-D', directory, '-o', `-k ${directory} -h ''`, '-l', join(directory, 'log'), 'start')
    await database.#run('pgbench', '--host', directory, '--initialize', '--quiet', '--scale', '8')
    return database
  }

  async transactionsPerSecond(clients: number, seconds: number): Promise<number> {
    const report = await this.#run('pgbench', '--host', this.#directory, '--client', `${clients}`, '-T', `${seconds}`)
    return Number(/^tps = ([\d.]+)/m.exec(report)![1])
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (existsSync(join(this.#directory, 'postmaster.pid'))) await this.#run('pg_ctl', '-D', this.#directory, 'stop')
  }

  #run(program: string, ...words: string[]): Promise<string> {
    const path = join('/usr/lib/postgresql', readdirSync('/usr/lib/postgresql').sort().at(-1)!, 'bin', program)
    return output(['runuser', '--user', 'postgres', '--', 'env', '--chdir=/', path, ...words])
  }
}

const writeBulk = (path: string): string[] => [
  'dd',
  'if=/dev/zero',
  `of=${path}`,
  'bs=1M',
  `count=${bulkMb}`,
  'conv=notrunc,fsync',
  'status=none',
]

async function mbPerSecond(command: string[]): Promise<number> {
  const startMs = performance.now()
  await output(command)
  return (bulkMb * 1000) / (performance.now() - startMs)
}

export async function writeMbPerSecond(directory: string): Promise<number> {
  await rm(join(directory, 'bulk'), { force: true })
  await output(['sync', '--file-system', directory])
  return mbPerSecond(writeBulk(join(directory, 'bulk')))
}

export async function readMbPerSecond(directory: string, images: string[]): Promise<number> {
  const path = join(directory, 'bulk')
  if (!existsSync(path)) await output(writeBulk(path))
  for (const file of [path, ...images]) await output(['dd', `if=${file}`, 'iflag=nocache', 'count=0'])
  return mbPerSecond(['dd', `if=${path}`, 'of=/dev/null', 'bs=1M'])
}

/** Like a database's log: overwrites the next page of a file, and syncs it. Prints each commit's duration. */
const committer = `
  const fs = require('node:fs')
  const [, path, seconds] = process.argv
  fs.writeFileSync(path, Buffer.alloc(1 << 20), { flush: true })
  const fd = fs.openSync(path, 'r+')
  const durations = []
  for (const endMs = performance.now() + 1000 * seconds; performance.now() < endMs; Bun.sleepSync(2)) {
    const startMs = performance.now()
    fs.writeSync(fd, Buffer.alloc(8192, durations.length), 0, 8192, (durations.length % 128) * 8192)
    fs.fdatasyncSync(fd)
    durations.push(performance.now() - startMs)
  }
  console.log(JSON.stringify(durations))`

/** Meanwhile another program rewrites and syncs a large file without a pause. */
export async function commitP99Ms(directory: string, bulkDirectory: string, seconds: number): Promise<number> {
  let isOver = false
  const bulk = (async () => {
    while (!isOver) await output(writeBulk(join(bulkDirectory, 'bulk')))
  })()
  try {
    const durations = await output([process.execPath, '-e', committer, join(directory, 'commits'), `${seconds}`])
    return quantile(JSON.parse(durations), 0.99)
  } finally {
    isOver = true
    await bulk
  }
}
