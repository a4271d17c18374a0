import { existsSync, lstatSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { readPrivateFile, UnsafeFileError } from '../../mesh/identity/private-file.ts'
import { packedToken } from '../payload/packed-token.ts'

/** A token has some hundred bytes. */
const largestTokenFileBytes = 64 * 1024

export interface TokenSources {
  /** Of `--join`. */
  flag?: string
  env: Record<string, string | undefined>
  /** Where `skein install` leaves one. */
  installed: string
  executable: string
}

export interface FoundToken {
  text: string
  /** For people, such as `--join` or `the executable`. */
  from: string
}

/** What `--join` names: a token, or a file that holds one, so that it does not show in the list of processes. */
export async function tokenOfFlag(flag: string): Promise<string> {
  return (existsSync(flag) && (await readTokenFile(flag))) || flag
}

/** The join token that was named for this very start, by flag or environment. */
export async function namedToken({ flag, env }: Pick<TokenSources, 'flag' | 'env'>): Promise<FoundToken | undefined> {
  if (flag !== undefined) return { text: await tokenOfFlag(flag), from: '--join' }
  return env.SKEIN_TOKEN ? { text: env.SKEIN_TOKEN, from: 'SKEIN_TOKEN' } : undefined
}

/**
 * The join token that this node was given, and where: the first of flag, environment, installation, file beside the
 * executable, executable. Who writes such a file chooses the cluster that commands this machine, and who reads it can
 * join: rejects where that may be another than this process's user.
 */
export async function findToken(sources: TokenSources): Promise<FoundToken | undefined> {
  const { installed, executable } = sources
  const beside = join(dirname(executable), 'skein.token')
  const named = await namedToken(sources)
  if (named) return named
  for (const [file, from] of [
    [installed, 'skein install'],
    [beside, beside],
  ] as const) {
    const text = await readTokenFile(file)
    if (text !== undefined) return { text, from }
  }
  const packed = packedToken(executable)
  return packed === undefined ? undefined : { text: packed.text, from: 'the executable' }
}

async function readTokenFile(path: string): Promise<string | undefined> {
  const stat = lstatSync(path, { throwIfNoEntry: false })
  if (stat === undefined) return undefined
  if (!stat.isFile() || stat.size > largestTokenFileBytes) {
    const what = stat.isSymbolicLink() ? 'a link' : stat.isFile() ? `${stat.size} bytes long` : 'no file'
    throw new UnsafeFileError(`${path} is ${what}, where a join token is expected: remove it, or name one by --join`)
  }
  return (await readPrivateFile(path))?.trim()
}
