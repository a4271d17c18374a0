import { afterAll, beforeAll, expect, test } from 'bun:test'
import { closeSync, ftruncateSync, mkdtempSync, openSync, rmSync, writeFileSync, writeSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { readTarIndex } from './tar-index.ts'

let file: string
beforeAll(() => {
  file = join(mkdtempSync(join(tmpdir(), 'skein-tar-')), 'a.tar')
})
afterAll(() => rmSync(join(file, '..'), { recursive: true }))

interface EntryOptions {
  type?: string
  link?: string
  content?: string
  /** As the header has it; that of the content when undefined. */
  size?: string
}

/** One entry of a tar archive, whatever it says of itself. */
function entry(name: string, { type = '0', link = '', content = '', size }: EntryOptions = {}): Buffer {
  const header = Buffer.alloc(512)
  header.write(name, 0, 100)
  header.write(size ?? content.length.toString(8), 124, 12, 'latin1')
  header.write(type, 156)
  header.write(link, 157, 100)
  header.write('ustar\x0000', 257)
  return Buffer.concat([header, Buffer.from(content.padEnd(Math.ceil(content.length / 512) * 512, '\0'))])
}

const read = (...entries: Buffer[]) => {
  writeFileSync(file, Buffer.concat([...entries, Buffer.alloc(1024)]))
  return readTarIndex(file)
}

test('links lead to files of the archive, by any way, and never out of it or round in circles', async () => {
  const index = await read(
    entry('a/file', { content: 'x' }),
    entry('hard', { type: '1', link: 'a/file' }),
    entry('a/soft', { type: '2', link: '../hard' }),
    entry('itself', { type: '2', link: 'itself' }),
    entry('one', { type: '1', link: 'two' }),
    entry('two', { type: '2', link: 'one' }),
    entry('out', { type: '2', link: '../../../../etc/passwd' }),
  )
  const place = { offset: 512, sizeBytes: 1 }
  expect(Object.fromEntries(index)).toEqual({ 'a/file': place, hard: place, 'a/soft': place })
})

test('a part of 8 GiB and more, in both ways that its size is written, and what comes after it', async () => {
  const sizeBytes = 9 * 2 ** 30
  const base256 = Buffer.alloc(12)
  base256[0] = 0x80
  base256.writeBigUInt64BE(BigInt(sizeBytes), 4)
  const ways = [
    Buffer.concat([
      entry('x', { type: 'x', content: `20 size=${sizeBytes}\n` }),
      entry('layer', { size: '00000000000' }),
    ]),
    entry('layer', { size: base256.toString('latin1') }),
  ]
  for (const header of ways) {
    const last = entry('last', { content: 'end' })
    // A hole: nothing of it lies on the disk.
    const handle = openSync(file, 'w')
    writeSync(handle, header, 0, header.length, 0)
    writeSync(handle, last, 0, last.length, header.length + sizeBytes)
    ftruncateSync(handle, header.length + sizeBytes + last.length + 1024)
    closeSync(handle)
    const index = await readTarIndex(file)
    expect(index.get('layer')).toEqual({ offset: header.length, sizeBytes })
    const { offset } = index.get('last')!
    expect(
      await Bun.file(file)
        .slice(offset, offset + 3)
        .text(),
    ).toBe('end')
  }
})

const sizes: [string, EntryOptions][] = [
  ['more than the archive has', { size: '77777777777' }],
  ['less than nothing', { size: '-1' }],
  ['no number', { size: 'zz' }],
  ['in base 256, more than there is', { size: `\x80${'\xff'.repeat(11)}` }],
]
test.each(sizes)('a size that is %s', async (_, options) => {
  await expect(read(entry('a', options))).rejects.toThrow(`${file}: ends early`)
})

test.each(['-512', '0.5', '99999999999999999999', 'x'])('a size of %s in an extended header', async (size) => {
  const header = entry('a', { type: 'x', content: `99 size=${size}\n` })
  await expect(read(header, entry('b', { content: 'x' }))).rejects.toThrow(`${file}: ends early`)
})

test('names that would fill the memory', async () => {
  const long = entry('a', { type: 'L', content: 'x'.repeat(1 << 20) })
  const entries = Array.from({ length: 20 }, () => [long, entry('b')]).flat()
  await expect(read(...entries)).rejects.toThrow('has names of more than 16777216 characters')
})
