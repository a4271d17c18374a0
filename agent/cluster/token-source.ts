import { existsSync, lstatSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { UnsafeFileError } from '../../mesh/identity/private-file.ts'
import { parseToken } from '../../mesh/identity/token.ts'
import { readPrivateText } from '../framework/command/secret-file.ts'
import { packedToken } from '../payload/packed-token.ts'

/** A token has some hundred bytes. */
const largestTokenFileBytes = 64 * 1024

export interface TokenSources {
  /** The value of `--join`. */
  flag?: string
  env: Record<string, string | undefined>
  /** The file in which `skein install` stores a token. */
  installed?: string
  executable: string
}

export interface FoundToken {
  text: string
  /** The token's source, for messages: for example `--join` or `the executable`. */
  from: string
}

/** `--join` takes a token or a file that contains one. A file keeps the token out of the process list. */
export async function tokenOfFlag(flag: string): Promise<string> {
  return (existsSync(flag) && (await readTokenFile(flag))) || flag
}

/** The join token given explicitly for this start, by flag or environment variable. */
export async function namedToken({ flag, env }: Pick<TokenSources, 'flag' | 'env'>): Promise<FoundToken | undefined> {
  if (flag !== undefined) return { text: await tokenOfFlag(flag), from: '--join' }
  return env.SKEIN_TOKEN ? { text: env.SKEIN_TOKEN, from: 'SKEIN_TOKEN' } : undefined
}

/**
 * Finds the join token, in this order: flag, environment, `skein install`, a file beside the executable, the executable
 * itself. Rejects a file that another user can read or write: a reader could join the cluster, and a writer could
 * choose which cluster controls this machine.
 */
export async function findToken(sources: TokenSources): Promise<FoundToken | undefined> {
  const { installed, executable } = sources
  const beside = tokenFileBeside(executable)
  const named = await namedToken(sources)
  if (named) return named
  for (const [file, from] of [
    [installed, 'skein install'],
    [beside, beside],
  ] as const) {
    const text = file === undefined ? undefined : await readTokenFile(file)
    if (text !== undefined) return { text, from }
  }
  const packed = packedToken(executable)?.text.trim()
  return packed ? { text: packed, from: 'the executable' } : undefined
}

export const tokenFileBeside = (executable: string): string => join(dirname(executable), 'skein.token')

/** An executable that was packed to join a cluster must not create one. */
export function assertTokenNotRemoved(executable: string): void {
  if (packedToken(executable)?.text.trim() !== '') return
  throw new Error(
    `the join token in ${executable} was removed when a server used it: run skein pack on a member again, or add --join TOKEN. To create a new cluster, use an executable that was not packed`,
  )
}

/** For a joining edge node: with a full peer's token from its disk, a thief would get the cluster's keys. */
export async function assertNoPeerToken(executable: string): Promise<void> {
  const beside = tokenFileBeside(executable)
  for (const [file, text, remedy] of [
    [executable, packedToken(executable)?.text, 'replace it with a copy from skein pack --edge'],
    [beside, await readTokenFile(beside), 'delete the file'],
  ]) {
    if (isToken(text) && parseToken(text).role !== 'edge')
      throw new Error(`${file} contains a join token for full peers, which an edge node must not store: ${remedy}`)
  }
}

async function readTokenFile(path: string): Promise<string | undefined> {
  const stat = lstatSync(path, { throwIfNoEntry: false })
  if (stat === undefined) return undefined
  if (!stat.isFile() || stat.size > largestTokenFileBytes) {
    const what = stat.isSymbolicLink() ? 'a link' : stat.isFile() ? `${stat.size} bytes long` : 'no file'
    throw new UnsafeFileError(
      `${path} is ${what}, where a join token is expected: remove it, or specify a token with --join`,
    )
  }
  return (await readPrivateText(path))?.trim()
}

export function isToken(text: string | undefined): text is string {
  try {
    parseToken(text ?? '')
    return true
  } catch {
    return false
  }
}
