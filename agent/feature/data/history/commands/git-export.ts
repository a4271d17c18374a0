import { existsSync, mkdirSync, readdirSync, statSync } from 'node:fs'
import { tryProgram } from '../../../../../mesh/program/program.ts'
import { CommandError } from '../../../../framework/command.ts'
import type { Exported } from '../export/commits.ts'
import { commitText, fileText } from '../export/fast-import.ts'

/**
 * Creates a Git repository in a new or empty directory. Returns the number of commits and of changes that the node
 * lacks.
 */
export async function writeRepository(
  directory: string,
  history: AsyncIterable<Exported>,
): Promise<{ commits: number; missing: number }> {
  if (Bun.which('git') === null)
    throw new CommandError('--export needs git: install it, for example with apt install git')
  if (existsSync(directory) && (!statSync(directory).isDirectory() || readdirSync(directory).length > 0)) {
    throw new CommandError(`--export ${directory}: the path is already in use; name a new or empty directory`)
  }
  const items = history[Symbol.asyncIterator]()
  // The first item is read early, so that a refused request leaves no directory behind.
  let next = await items.next()
  const counts = { commits: 0, missing: 0 }
  async function* stream() {
    for (; !next.done; next = await items.next()) {
      const item = next.value
      if ('missing' in item) counts.missing = item.missing
      else yield 'file' in item ? fileText(item.file) : commitText(item.operation)
      if ('operation' in item) counts.commits++
    }
    yield 'done\n'
  }
  // The files are private, because objects other than Secrets may contain passwords too.
  const mask = process.umask(0o077)
  try {
    mkdirSync(directory, { recursive: true })
    await git(directory, ['init', '--quiet', '--initial-branch=main'])
    await git(directory, ['fast-import', '--quiet', '--done'], stream())
    if (counts.commits > 0) await git(directory, ['reset', '--quiet', '--hard'])
  } finally {
    process.umask(mask)
  }
  return counts
}

async function git(cwd: string, words: string[], input?: AsyncIterable<string>): Promise<void> {
  // Drops GIT_DIR and similar variables, which would point git at another repository.
  const env = { PATH: process.env.PATH }
  const { exitCode, stderr } = await tryProgram(['git', ...words], { cwd, env, input, timeoutMs: Infinity })
  if (exitCode !== 0) throw new CommandError(`git ${words[0]} in ${cwd}: ${stderr.split('\n')[0]}`)
}
