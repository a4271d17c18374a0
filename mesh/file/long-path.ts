/** Linux takes paths of at most 4,095 bytes, but a program can create deeper files one directory at a time. */

import { closeSync, openSync } from 'node:fs'

/** A walk keeps the paths of all parents in memory, which grows with the square of the depth. */
export const maxPathBytes = 16_384
const stepBytes = 4000
/** O_PATH, which needs no permission to read the directory. */
const pathOnly = 0o10000000

export interface Reached extends Disposable {
  /** Valid until the object is disposed of. */
  path: Buffer
}

/** The beginning and the end of a path, for a message. */
export const abbreviatedPath = (path: string): string =>
  path.length <= 200 ? path : `${path.slice(0, 140)}...${path.slice(-57)}`

/** A path to the same file that system calls accept. It may lead through a descriptor of one of the file's parents. */
export function reach(path: Buffer): Reached {
  if (path.length > maxPathBytes) {
    const shown = JSON.stringify(abbreviatedPath(path.toString()))
    throw new Error(`the path ${shown} is longer than ${maxPathBytes} bytes: move or delete that file`)
  }
  if (path.length <= stepBytes) return { path, [Symbol.dispose]() {} }
  const cut = path.lastIndexOf('/', stepBytes)
  using opened = new DisposableStack()
  const parent = opened.adopt(openSync(path.subarray(0, cut), pathOnly), closeSync)
  const rest = opened.use(reach(Buffer.concat([Buffer.from(`/proc/self/fd/${parent}`), path.subarray(cut)])))
  const kept = opened.move()
  return { path: rest.path, [Symbol.dispose]: () => kept.dispose() }
}

/** Calls `use` with a path from `reach`. */
export async function atPath<Result>(path: Buffer, use: (path: Buffer) => Result | Promise<Result>): Promise<Result> {
  using reached = reach(path)
  return await use(reached.path)
}
