/**
 * Bun needs x86-64-v2, and dies of SIGILL on an older CPU before any JavaScript runs. So the executable gets a new entry
 * point that checks the CPU first. It is stored in the padding before the code segment, so that no offset changes.
 */
import { closeSync, openSync, readSync, writeSync } from 'node:fs'
import { permanentFailure } from '../../agent/host/systemd/unit.ts'

const message = Buffer.from(
  'skein: this CPU does not support x86-64-v2 (SSE4.2 and POPCNT): in a virtual machine, set the CPU type to host or x86-64-v2-AES\n',
)
/** In ECX of CPUID leaf 1: SSE3, SSSE3, CMPXCHG16B, SSE4.1, SSE4.2 and POPCNT. */
const requiredBits = [0, 9, 13, 19, 20, 23].reduce((bits, bit) => bits | (1 << bit), 0)
const reservedBytes = 256
const pageBytes = 4096
/** Offsets of fields in the file header and in a program header, see elf(5). */
const elf = { entry: 24, phoff: 32, phentsize: 54, phnum: 56 }
const segment = { type: 0, flags: 4, offset: 8, vaddr: 16, paddr: 24, filesz: 32, memsz: 40 }
const [loadType, executeFlag] = [1, 1]

const int32 = (value: number): number[] => [0, 8, 16, 24].map((shift) => (value >> shift) & 0xff)

/** @param entryDistance from the first byte of this code to the original entry point */
function machineCode(entryDistance: number): Buffer {
  const check = [
    [0x52], // push rdx, in which the loader passes its exit handler
    [0xb8, ...int32(1)], // mov eax, 1
    [0x0f, 0xa2], // cpuid
    [0x5a], // pop rdx
    [0xf7, 0xd1], // not ecx
    [0xf7, 0xc1, ...int32(requiredBits)], // test ecx, requiredBits
  ].flat()
  const proceed = [0x0f, 0x84, ...int32(entryDistance - check.length - 6)] // jz entry
  const refuse = [
    [0xba, ...int32(message.length)], // mov edx, length
    [0xbf, ...int32(2)], // mov edi, stderr
    [0xb8, ...int32(1), 0x0f, 0x05], // mov eax, write; syscall
    [0xbf, ...int32(permanentFailure)], // mov edi, status
    [0xb8, ...int32(231), 0x0f, 0x05], // mov eax, exit_group; syscall
  ].flat()
  const loadMessage = [0x48, 0x8d, 0x35, ...int32(refuse.length)] // lea rsi, [rip + message]
  return Buffer.from([...check, ...proceed, ...loadMessage, ...refuse, ...message])
}

/** Changes an x86-64 executable in place. Returns false, and changes nothing, if it has too little padding. */
export function addCpuCheck(path: string): boolean {
  const file = openSync(path, 'r+')
  try {
    const head = Buffer.alloc(pageBytes)
    readSync(file, head, 0, head.length, 0)
    const get = (at: number) => Number(head.readBigUInt64LE(at))
    const set = (at: number, value: number) => head.writeBigUInt64LE(BigInt(value), at)
    const loads = Array.from(
      { length: head.readUInt16LE(elf.phnum) },
      (_, index) => get(elf.phoff) + index * head.readUInt16LE(elf.phentsize),
    ).filter((at) => head.readUInt32LE(at + segment.type) === loadType)
    const index = loads.findIndex((at) => head.readUInt32LE(at + segment.flags) & executeFlag)
    const [previous, text] = [loads[index - 1], loads[index]]
    if (previous === undefined || text === undefined) return false
    const start = get(text + segment.offset)
    const paddingBytes = start - get(previous + segment.offset) - get(previous + segment.filesz)
    if (Math.min(paddingBytes, start % pageBytes) < reservedBytes) return false
    for (const at of [segment.offset, segment.vaddr, segment.paddr]) set(text + at, get(text + at) - reservedBytes)
    for (const at of [segment.filesz, segment.memsz]) set(text + at, get(text + at) + reservedBytes)
    const code = machineCode(get(elf.entry) - get(text + segment.vaddr))
    if (code.length > reservedBytes) throw new Error('the CPU check is larger than its reserved space')
    set(elf.entry, get(text + segment.vaddr))
    writeSync(file, code, 0, code.length, start - reservedBytes)
    writeSync(file, head, 0, head.length, 0)
    return true
  } finally {
    closeSync(file)
  }
}
