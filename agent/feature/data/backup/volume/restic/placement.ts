/** Decides how a restic process reaches its program, its socket and its cache. */
import { closeSync, openSync, realpathSync } from 'node:fs'
import { join, relative } from 'node:path'
import { findProgram } from '../../../../../../mesh/program/program.ts'

export interface Placement extends Disposable {
  /** The start of the command line. */
  command: string[]
  /** The socket's path for this process. */
  socket: string
  /** The paths of the socket and of the directory for the cache, as restic sees them. */
  seen: { socket: string; directory: string }
}

export function unconfined(program: string, directory: string, socketDirectory: string): Placement {
  const socket = join(socketDirectory, crypto.randomUUID().slice(0, 4))
  return { command: [program], socket, seen: { socket, directory }, [Symbol.dispose]() {} }
}

/**
 * Makes `root` restic's root directory, so that no absolute path, and no link below `root`, leads out of it. The working
 * directory stays outside, and restic reaches its program and its cache by relative paths. A mount namespace would keep
 * the file systems of all volumes mounted until the process exits.
 */
export function confined(program: string, directory: string, root: string): Placement {
  const nsenter = findProgram('nsenter')
  if (!nsenter) throw new Error('a restore needs the program nsenter: install the package util-linux')
  const path = `./${relative(realpathSync(directory), realpathSync(program))}`
  const name = `.socket-${crypto.randomUUID()}`
  // The path of `root` may be too long for a socket's address.
  const fd = openSync(root, 'r')
  return {
    command: [nsenter, `--root=${root}`, `--wd=${directory}`, path],
    socket: `/proc/self/fd/${fd}/${name}`,
    seen: { socket: `/${name}`, directory: '.' },
    [Symbol.dispose]: () => closeSync(fd),
  }
}
