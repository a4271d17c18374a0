/** Replaces this process's program. Unlike `process.execve`, it passes descriptors on, and survives a failure. */
import { ptr } from 'bun:ffi'
import { closeSync, readFileSync, writeFileSync } from 'node:fs'
import { checked, cString, lastError, libc } from './libc.ts'

const stateVariable = 'SKEIN_MIRROR_STATE_FD'
const setDescriptorFlags = 2

export interface Program {
  executable: string
  argv: string[]
}

/** A null-terminated array of pointers, followed by the strings. One allocation keeps all of them alive. */
function stringArray(texts: string[]): Buffer {
  let at = 8 * (texts.length + 1)
  const bytes = Buffer.alloc(at + Buffer.byteLength(texts.join('')) + texts.length)
  const start = ptr(bytes.buffer)
  for (const [index, text] of texts.entries()) {
    bytes.writeBigUInt64LE(BigInt(start + at), 8 * index)
    at += bytes.write(text, at) + 1
  }
  return bytes
}

/** The state goes through a file in memory, because it has keys. */
export function exec({ executable, argv }: Program, state: unknown, descriptors: number[]): never {
  const fd = checked(libc.memfd_create(cString('skein-mirror'), 0), 'cannot save the state')
  try {
    writeFileSync(fd, JSON.stringify({ state }))
    for (const each of descriptors) libc.fcntl(each, setDescriptorFlags, 0)
    const variables = Object.entries({ ...process.env, [stateVariable]: fd }).map(([name, value]) => `${name}=${value}`)
    libc.execve(cString(executable), stringArray(argv), stringArray(variables))
    throw lastError(`cannot run ${executable}`)
  } finally {
    closeSync(fd)
  }
}

/** The state that `exec` has passed to this program. Call it once. */
export function takeState(): unknown {
  const fd = process.env[stateVariable]
  if (fd === undefined) return undefined
  delete process.env[stateVariable]
  const { state } = JSON.parse(readFileSync(`/proc/self/fd/${fd}`, 'utf8'))
  closeSync(Number(fd))
  return state
}
