import { readFileSync } from 'node:fs'

/** The parts of `heapStats({ dump: true })` that are used here (Bun 1.5.0). */
export interface AllocatorDump {
  mimallocDump: { heaps: { pages: { block_size: number; used: number }[] }[] }
}

const cellBlockBytes = 16 * 1024
/** The size class of the objects of a burst. */
const objectBytes = 5 * 1024

/** Resident bytes by kind of mapping. The allocator reserves address space in GiB, and so do the JIT compilers. */
function mappings(pid: number): Record<'files' | 'jit' | 'arena' | 'other', number> {
  const sums = { files: 0, jit: 0, arena: 0, other: 0 }
  for (const mapping of readFileSync(`/proc/${pid}/smaps`, 'utf8').split('VmFlags').slice(0, -1)) {
    const bytes = (name: string): number => 1024 * Number(new RegExp(`^${name}: +(\\d+)`, 'm').exec(mapping)![1])
    sums.files += bytes('Rss') - bytes('Anonymous')
    sums[mapping.includes(' rwxp ') ? 'jit' : bytes('Size') >= 2 ** 30 ? 'arena' : 'other'] += bytes('Anonymous')
  }
  return sums
}

/** Megabytes by use, which add up to the resident memory. Allocated memory includes garbage that is not collected yet. */
export function residentMemory(pid: number, { mimallocDump }: AllocatorDump): Record<string, number> {
  const { files, jit, arena, other } = mappings(pid)
  const pages = mimallocDump.heaps.flatMap(({ pages }) => pages)
  const allocated = (matches: (blockBytes: number) => boolean): number =>
    pages.reduce((sum, page) => sum + (matches(page.block_size) ? page.block_size * page.used : 0), 0)
  const rows = {
    'Pages of the executable and other files': files,
    'JIT code': jit,
    'Stacks and other mappings': other,
    'Blocks of JavaScript cells, of all threads': allocated((bytes) => bytes === cellBlockBytes),
    'Uncompressed objects, rounded up to 5 KiB': allocated((bytes) => bytes === objectBytes),
    'Smaller allocations: compressed objects, bytecode, strings, requests': allocated((bytes) => bytes < objectBytes),
    'Larger allocations: buffers, maps, log blocks': allocated(
      (bytes) => bytes > objectBytes && bytes !== cellBlockBytes,
    ),
    "The allocator's free pages, less untouched allocations": arena - allocated(() => true),
    Total: files + jit + arena + other,
  }
  return Object.fromEntries(Object.entries(rows).map(([name, bytes]) => [name, Math.round(bytes / 2 ** 20)]))
}
