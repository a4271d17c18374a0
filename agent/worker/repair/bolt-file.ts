/** Checks the structure of a bbolt file (format 2), in which containerd keeps its metadata. bbolt itself panics on a damaged page. */

/** Returns fewer bytes at the end of the file. */
export type ReadAt = (offset: number, length: number) => Buffer

const magic = 0xed0cdaed
const [branchFlag, leafFlag, freelistFlag] = [0x01, 0x02, 0x10]
const bucketFlag = 0x01
/** Of a page's header, of each element, and of a bucket's header. */
const headerBytes = 16
const noFreelist = 2n ** 64n - 1n
/** containerd's limit for a label's key and value together. */
const maxLabelBytes = 4096
const pageSizes = [4096, 16_384, 65_536]

interface Meta {
  pageBytes: number
  root: number
  freelist: bigint
  pageCount: number
  transaction: bigint
}

class Damage extends Error {}

function fnv64a(bytes: Uint8Array): bigint {
  let hash = 0xcbf29ce484222325n
  for (const byte of bytes) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n)
  return hash
}

function metaAt(read: ReadAt, offset: number): Meta[] {
  const meta = read(offset + headerBytes, 64)
  if (meta.length < 64 || meta.readUInt32LE(0) !== magic) return []
  if (meta.readBigUInt64LE(56) !== fnv64a(meta.subarray(0, 56))) return []
  return [
    {
      pageBytes: meta.readUInt32LE(8),
      root: Number(meta.readBigUInt64LE(16)),
      freelist: meta.readBigUInt64LE(32),
      pageCount: Number(meta.readBigUInt64LE(40)),
      transaction: meta.readBigUInt64LE(48),
    },
  ]
}

/** The page with its overflow pages. */
function readPage(read: ReadAt, { pageBytes, pageCount }: Meta, id: number): Buffer {
  const header = id < pageCount ? read(id * pageBytes, headerBytes) : undefined
  if (header?.length !== headerBytes || Number(header.readBigUInt64LE(0)) !== id) throw new Damage(`page ${id}`)
  const count = 1 + header.readUInt32LE(12)
  const page = id + count <= pageCount ? read(id * pageBytes, count * pageBytes) : undefined
  if (page?.length !== count * pageBytes) throw new Damage(`page ${id}`)
  return page
}

/** The pages that a branch or leaf refers to. Throws RangeError or Damage if it is neither. */
function childrenOf(page: Buffer, { pageBytes }: Meta, id: number): number[] {
  const flags = page.readUInt16LE(8)
  if (flags !== branchFlag && flags !== leafFlag) throw new Damage(`page ${id}`)
  const children: number[] = []
  let end = 0
  let mayBeLabels = true
  for (let index = 0; index < page.readUInt16LE(10); index++) {
    const at = headerBytes * (index + 1)
    const [first = 0, second = 0, keyBytes = 0, valueBytes = 0] = [0, 4, 8, 12].map((n) => page.readUInt32LE(at + n))
    if (flags === branchFlag) {
      children.push(Number(page.readBigUInt64LE(at + 8)))
      continue
    }
    const value = at + second + keyBytes
    end = value + valueBytes
    if (keyBytes === 0 || end > page.length) throw new Damage(`page ${id}`)
    if (keyBytes + valueBytes > maxLabelBytes) mayBeLabels = false
    // A small bucket is stored inline, with the root 0.
    const root = first & bucketFlag ? Number(page.readBigUInt64LE(value)) : 0
    if (root !== 0) children.push(root)
  }
  // An image chooses its labels, which may consist of zeros.
  if (mayBeLabels) return children
  // Overflow pages have no header. None of containerd's other values has a whole page of zeros.
  for (let at = pageBytes; at + pageBytes <= end; at += pageBytes)
    if (page.subarray(at, at + pageBytes).every((byte) => byte === 0)) throw new Damage(`page ${id + at / pageBytes}`)
  return children
}

/** What is damaged, such as `page 7`, or undefined if all pages that are in use are well formed. The file must not be in use. */
export function findBoltDamage(read: ReadAt): string | undefined {
  const metas = [0, ...pageSizes].flatMap((offset) => metaAt(read, offset))
  // bbolt uses the newer of its two headers. A power cut may tear the other one.
  const [meta] = metas.sort((a, b) => Number(b.transaction - a.transaction))
  if (meta === undefined) return 'its header'
  let id = Number(meta.freelist)
  try {
    if (meta.freelist !== noFreelist && readPage(read, meta, id).readUInt16LE(8) !== freelistFlag) return `page ${id}`
    const seen = new Set<number>()
    for (const waiting = [meta.root]; waiting.length > 0;) {
      id = waiting.pop()!
      if (seen.has(id)) return `page ${id}`
      seen.add(id)
      waiting.push(...childrenOf(readPage(read, meta, id), meta, id))
    }
    return undefined
  } catch (error) {
    if (error instanceof Damage) return error.message
    if (error instanceof RangeError) return `page ${id}`
    throw error
  }
}
