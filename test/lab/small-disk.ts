import { dlopen } from 'bun:ffi'
import { closeSync, fstatSync, openSync, statSync } from 'node:fs'
import { chmod, mkdir, rm, rmdir, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { output, run } from './command.ts'
import { until } from './until.ts'

/** EXT4_IOC_SHUTDOWN and EXT4_GOING_FLAGS_NOLOGFLUSH. */
const [shutdownRequest, withoutFlush] = [0x8004587d, 2]

/** A file system of its own on a directory, which can be filled without harm to the machine's. */
export class SmallDisk {
  readonly #directory: string
  readonly #image: string

  private constructor(directory: string, image: string) {
    this.#directory = directory
    this.#image = image
  }

  /** Mounts a new ext4 on `directory`, its image beside it. As for a data directory, nobody else may read it. */
  static async mount(directory: string, sizeMb: number, mkfsFlags: string[] = []): Promise<SmallDisk> {
    const image = `${directory}.img`
    await mkdir(directory, { recursive: true })
    await output(['truncate', '-s', `${sizeMb}M`, image])
    // No blocks kept for root: full is full.
    await output(['mkfs.ext4', '-q', '-m', '0', ...mkfsFlags, image])
    await output(['mount', '-o', 'loop', image, directory])
    await chmod(directory, 0o700)
    return new SmallDisk(directory, image)
  }

  /** Takes all the room that is left, to the last block. Called again, it takes what was freed since. */
  async fill(): Promise<void> {
    this.#assertMounted()
    const { bavail, bsize } = await statfs(this.#directory)
    await run(['fallocate', '--length', String(bavail * bsize), `${this.#ballast}-allocated`])
    for (const block of ['1M', '4k']) {
      await run([
        'dd',
        'if=/dev/zero',
        `of=${this.#ballast}-${block}`,
        `bs=${block}`,
        'conv=fsync,notrunc',
        'oflag=append',
      ])
    }
  }

  /** Gives the room back. */
  async free(): Promise<void> {
    for (const block of ['allocated', '1M', '4k']) await rm(`${this.#ballast}-${block}`, { force: true })
  }

  /** Stops the file system at once, while programs write, and discards unflushed data. All I/O fails until `remount`. */
  shutDown(): void {
    const libc = dlopen('libc.so.6', { ioctl: { args: ['int', 'u64', 'ptr'], returns: 'int' } })
    const descriptor = openSync(this.#directory, 'r')
    try {
      this.#assertMounted(fstatSync(descriptor).dev)
      if (libc.symbols.ioctl(descriptor, shutdownRequest, Uint32Array.of(withoutFlush)) !== 0)
        throw new Error('the shutdown failed')
    } finally {
      closeSync(descriptor)
      libc.close()
    }
  }

  /** Unmounts the disk, and waits until the kernel has released it. */
  async detach(): Promise<void> {
    await output(['umount', '-l', this.#directory])
    // Mount namespaces that were created meanwhile have inherited the mount. They lose it with the directory.
    await rmdir(this.#directory)
    await mkdir(this.#directory)
    await until('the disk is released', async () => (await output(['losetup', '--associated', this.#image])) === '')
  }

  /** `change` may copy or replace the image while it is not mounted. */
  async remount(change?: (image: string) => Promise<unknown>): Promise<void> {
    await this.detach()
    await change?.(this.#image)
    await output(['mount', '-o', 'loop', this.#image, this.#directory])
  }

  async unmount(): Promise<void> {
    await output(['umount', this.#directory])
    await rm(this.#image, { force: true })
  }

  /** Otherwise the machine's own file system would be filled or stopped. A lab's power cut unmounts everything below a data directory. */
  #assertMounted(device = statSync(this.#directory).dev): void {
    if (device === statSync(this.#image).dev) throw new Error(`${this.#directory} is not mounted`)
  }

  get #ballast(): string {
    return join(this.#directory, 'ballast')
  }
}
