/** Real mirror processes on the loopback device, with their files in a temporary directory. */
import '../../../../test/lab/needs-root.ts'
import { randomBytes, randomInt } from 'node:crypto'
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { Subprocess } from 'bun'
import { output, run } from '../../../../test/lab/command.ts'
import { until } from '../../../../test/lab/until.ts'
import { connectMirror } from '../client.ts'
import type { MirrorControl, VolumeFiles, VolumeStatus } from '../control.ts'
import { attachDevice, detachDevice } from '../device.ts'
import type { Program } from '../exec.ts'
import { createMetadata } from '../metadata.ts'

/** The socket's path and the build follow `argv`. */
export const fromSource: Program = { executable: process.execPath, argv: ['bun', join(import.meta.dir, 'main.ts')] }
export const port = 29000

export class Server {
  /** Each server has an address of its own, so that tests can run in parallel. */
  readonly address = `127.${randomInt(1, 255)}.${randomInt(256)}.${randomInt(1, 255)}`
  readonly directory: string
  readonly socketPath: string
  control!: MirrorControl
  process!: Subprocess
  readonly #program: Program
  readonly #volumes = new Set<string>()

  private constructor(directory: string, program: Program) {
    this.directory = directory
    this.socketPath = join(directory, 'longer-than-the-address-of-a-socket-'.repeat(3), 'mirror.sock')
    this.#program = program
  }

  static async create(program = fromSource): Promise<Server> {
    const server = new Server(await mkdtemp('/var/tmp/skein-mirror-'), program)
    await mkdir(join(server.socketPath, '..'))
    await server.start()
    return server
  }

  spawn(): Subprocess {
    const [argv0, ...words] = this.#program.argv
    return Bun.spawn([this.#program.executable, ...words, this.socketPath, 'first'], { argv0: argv0!, stderr: 'pipe' })
  }

  async start(): Promise<void> {
    this.process = this.spawn()
    await until('the mirror process listens', async () => {
      if (this.process.exitCode !== null)
        throw new Error(await new Response(this.process.stderr as ReadableStream).text())
      this.control = (await connectMirror(this.socketPath).catch(() => undefined))!
      return this.control !== undefined
    })
  }

  async kill(): Promise<void> {
    this.process.kill('SIGKILL')
    await this.process.exited
  }

  async upgrade(build: string): Promise<void> {
    const { executable, argv } = this.#program
    await this.control.upgrade({ executable, argv: [...argv, this.socketPath, build] })
    this.control = await connectMirror(this.socketPath)
  }

  files(volume: string): VolumeFiles & { device: string; mountPoint: string } {
    this.#volumes.add(volume)
    const path = join(this.directory, volume)
    return { image: `${path}.img`, metadata: `${path}.metadata`, device: `${path}.fuse`, mountPoint: path }
  }

  status(volume: string): VolumeStatus | undefined {
    return this.control.status.volumes[volume]
  }

  async untilStatus(
    volume: string,
    wanted: Partial<VolumeStatus> | ((status: VolumeStatus) => unknown),
  ): Promise<void> {
    const isWanted = typeof wanted === 'function' ? wanted : (status: VolumeStatus) => Bun.deepMatch(wanted, status)
    await until(`${volume} has the status ${Bun.inspect(wanted)}`, () =>
      Boolean(this.status(volume) && isWanted(this.status(volume)!)),
    ).catch((error) => {
      throw new Error(`${error.message}, but it has ${JSON.stringify(this.status(volume))}`)
    })
  }

  async createImage(volume: string, sizeMb: number, isConsistent: boolean): Promise<void> {
    await output(['fallocate', '--length', `${sizeMb}M`, this.files(volume).image])
    await createMetadata(this.files(volume), { volumeId: volume, isConsistent })
  }

  /** Returns the mount point. */
  async mount(volume: string, { format = false } = {}): Promise<string> {
    const { device, mountPoint } = this.files(volume)
    const loop = await attachDevice(device)
    if (format) await output(['mkfs.ext4', '-q', '-m0', '-b4096', '-E', 'nodiscard,assume_storage_prezeroed=1', loop])
    await mkdir(mountPoint, { recursive: true })
    await output(['mount', '-o', 'noatime', loop, mountPoint])
    return mountPoint
  }

  async unmount(volume: string): Promise<void> {
    await run(['umount', this.files(volume).mountPoint])
    await detachDevice(this.files(volume).device)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill()
    for (const volume of this.#volumes) await this.unmount(volume)
    await rm(this.directory, { recursive: true })
  }
}

export const newKey = (): string => randomBytes(32).toString('hex')

export async function link(primary: Server, standby: Server, volume: string, key = newKey()): Promise<void> {
  await standby.control.request('accept', volume, { local: standby.address, remote: primary.address, port, key })
  await primary.control.request('connect', volume, { local: primary.address, remote: standby.address, port, key })
}

/** Opens a new volume on both servers. The primary is alone, and not connected. */
export async function openVolume(primary: Server, standby: Server, volume: string, sizeMb = 32): Promise<void> {
  await Promise.all([primary.createImage(volume, sizeMb, true), standby.createImage(volume, sizeMb, false)])
  await primary.control.request('openPrimary', volume, { ...primary.files(volume), epoch: 1 })
  await primary.control.request('continueAlone', volume, { epoch: 1, count: 1 })
  await standby.control.request('openStandby', volume, standby.files(volume))
}

export async function createMirror(primary: Server, standby: Server, volume: string, sizeMb?: number): Promise<void> {
  await openVolume(primary, standby, volume, sizeMb)
  await link(primary, standby, volume)
  await primary.untilStatus(volume, { link: 'in-sync' })
}

/** Writes and syncs in another process, because the mirror may hold the request. */
export async function overwrite(path: string, offset: number, bytes: Uint8Array): Promise<void> {
  const command = ['dd', `of=${path}`, 'bs=1M', `seek=${offset}`, 'oflag=seek_bytes', 'conv=notrunc,nocreat,fsync']
  const writer = Bun.spawn([...command, 'status=none'], { stdin: bytes, stderr: 'pipe' })
  if ((await writer.exited) !== 0) throw new Error(await writer.stderr.text())
}
