import { open } from 'node:fs/promises'

/** An image archive that cannot be used; the message says which file and why. */
export class ArchiveError extends Error {
  override readonly name = 'ArchiveError'
}

/** The position of a file's content in its archive. */
export interface TarEntry {
  offset: number
  sizeBytes: number
}

const blockBytes = 512
/** Limits extended headers, which hold long names and large numbers. */
const maxHeaderBytes = 1 << 20
/** Images have a few hundred entries; each is kept in memory with its name. */
const maxEntries = 100_000
const maxNamesLength = 16 << 20
/** The longest chain of links; a repeated layer needs only one. */
const maxLinks = 8

const compressions: [magic: number[], name: string, tool: string][] = [
  [[0x1f, 0x8b], 'gzip', 'gunzip'],
  [[0x28, 0xb5, 0x2f, 0xfd], 'zstd', 'unzstd'],
  [[0x42, 0x5a, 0x68], 'bzip2', 'bunzip2'],
  [[0xfd, 0x37, 0x7a, 0x58, 0x5a], 'xz', 'unxz'],
]

/**
 * Maps the name of every regular file in a tar archive to its position. Follows hard and symbolic links, which `docker
 * save` uses for repeated layers. Throws ArchiveError.
 */
export async function readTarIndex(file: string): Promise<Map<string, TarEntry>> {
  // Opening a FIFO would block until there is a writer.
  if (!(await Bun.file(file).stat()).isFile()) throw new ArchiveError(`${file}: is not a regular file`)
  const handle = await open(file, 'r')
  try {
    return await new TarIndex(file, handle).read()
  } finally {
    await handle.close()
  }
}

/** As `readTarIndex`, for an archive in memory. `name` is for errors. */
export async function readTarFiles(name: string, tar: Buffer): Promise<Map<string, Buffer>> {
  const index = await new TarIndex(name, {
    stat: async () => ({ size: tar.length }),
    read: async (target, at, length, from) => ({ bytesRead: tar.subarray(from, from + length).copy(target, at) }),
  }).read()
  return new Map(
    index.entries().map(([path, { offset, sizeBytes }]) => [path, tar.subarray(offset, offset + sizeBytes)]),
  )
}

interface TarSource {
  stat(): Promise<{ size: number }>
  read(target: Buffer, offset: number, length: number, position: number): Promise<{ bytesRead: number }>
}

/** Values from extended headers that apply to the next entry. */
interface Overrides {
  name?: string
  link?: string
  sizeBytes?: number
}

class TarIndex {
  readonly #file: string
  readonly #handle: TarSource
  readonly #entries = new Map<string, TarEntry>()
  readonly #links = new Map<string, string>()
  #namesLength = 0

  constructor(file: string, handle: TarSource) {
    this.#file = file
    this.#handle = handle
  }

  async read(): Promise<Map<string, TarEntry>> {
    const header = Buffer.alloc(blockBytes)
    const { size: fileBytes } = await this.#handle.stat()
    let overrides: Overrides = {}
    let offset = 0
    for (let count = 0; ; count++) {
      const { bytesRead } = await this.#handle.read(header, 0, blockBytes, offset)
      if (offset === 0) this.#refuseCompressed(header)
      if (bytesRead < blockBytes || header.every((byte) => byte === 0)) break
      if (textOf(header, 257, 262) !== 'ustar') throw this.#error(`is not a tar archive (at byte ${offset})`)
      if (count >= maxEntries)
        throw this.#error(`has more than ${maxEntries} entries: an image archive usually has a few hundred`)
      const type = textOf(header, 156, 157) || '0'
      const isAbout = 'LKx'.includes(type)
      const sizeBytes = (isAbout ? undefined : overrides.sizeBytes) ?? readNumber(header, 124, 136)
      offset += blockBytes
      if (!Number.isInteger(sizeBytes) || sizeBytes < 0 || offset + sizeBytes > fileBytes)
        throw this.#error('ends early')
      if (isAbout) overrides = { ...overrides, ...(await this.#readOverrides(type, offset, sizeBytes)) }
      else if (type !== 'g') {
        this.#add(header, type, { offset, sizeBytes }, overrides)
        overrides = {}
      }
      offset += Math.ceil(sizeBytes / blockBytes) * blockBytes
    }
    this.#follow()
    return this.#entries
  }

  #error(problem: string): ArchiveError {
    return new ArchiveError(`${this.#file}: ${problem}`)
  }

  #refuseCompressed(header: Buffer): void {
    for (const [magic, name, tool] of compressions) {
      if (magic.every((byte, index) => header[index] === byte)) {
        throw this.#error(`is compressed by ${name}: ${tool} it first`)
      }
    }
  }

  #add(header: Buffer, type: string, entry: TarEntry, overrides: Overrides): void {
    const prefix = header.toString('latin1', 257, 263) === 'ustar\0' ? textOf(header, 345, 500) : ''
    const shortName = textOf(header, 0, 100)
    const name = normalize(overrides.name ?? (prefix ? `${prefix}/${shortName}` : shortName))
    const link = overrides.link ?? textOf(header, 157, 257)
    this.#namesLength += name.length + link.length
    if (this.#namesLength > maxNamesLength) throw this.#error(`has names of more than ${maxNamesLength} characters`)
    // If two entries have the same name, the last one wins.
    this.#links.delete(name)
    if (type === '0' || type === '7') this.#entries.set(name, entry)
    if (type === '1') this.#links.set(name, normalize(link))
    if (type === '2') {
      const folder = link.startsWith('/') ? '' : name.slice(0, name.lastIndexOf('/') + 1)
      this.#links.set(name, normalize(`${folder}${link}`))
    }
  }

  async #readOverrides(type: string, offset: number, sizeBytes: number): Promise<Overrides> {
    if (sizeBytes > maxHeaderBytes) throw this.#error(`has a header of ${sizeBytes} bytes`)
    const content = Buffer.alloc(sizeBytes)
    await this.#handle.read(content, 0, sizeBytes, offset)
    if (type === 'L') return { name: textOf(content, 0, sizeBytes) }
    if (type === 'K') return { link: textOf(content, 0, sizeBytes) }
    const fields = new Map(content.toString('utf8').split('\n').map(paxField))
    const size = fields.get('size')
    return {
      ...(fields.has('path') && { name: fields.get('path') }),
      ...(fields.has('linkpath') && { link: fields.get('linkpath') }),
      ...(size !== undefined && { sizeBytes: Number(size) }),
    }
  }

  #follow(): void {
    for (const [name, first] of this.#links) {
      let target = first
      for (let count = 1; count < maxLinks && this.#links.has(target); count++) target = this.#links.get(target)!
      const entry = this.#entries.get(target)
      if (entry) this.#entries.set(name, entry)
    }
  }
}

function textOf(bytes: Buffer, from: number, to: number): string {
  const end = bytes.indexOf(0, from)
  return bytes.toString('utf8', from, end === -1 || end > to ? to : end)
}

function readNumber(header: Buffer, from: number, to: number): number {
  // GNU tar writes sizes over 8 GiB in base 256.
  if ((header[from]! & 0x80) !== 0) return Number(header.readBigUInt64BE(to - 8))
  return Number.parseInt(header.toString('latin1', from, to).replaceAll('\0', ' ').trim() || '0', 8)
}

/** `LENGTH NAME=VALUE`. */
function paxField(line: string): [string, string] {
  const equals = line.indexOf('=')
  return [line.slice(line.indexOf(' ') + 1, equals), line.slice(equals + 1)]
}

/** Normalizes a name to be relative to the archive's root. */
export function normalize(name: string): string {
  const parts: string[] = []
  for (const part of name.split('/')) {
    if (part === '..') parts.pop()
    else if (part !== '' && part !== '.') parts.push(part)
  }
  return parts.join('/')
}
