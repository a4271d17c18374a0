/** Reads the working tree and its changes through git. */

import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Repository } from './dependencies.ts'

/** What git prints; undefined if it fails. */
function tryGit(root: string, ...args: string[]): string | undefined {
  const { success, stdout } = Bun.spawnSync(['git', ...args], { cwd: root, stderr: 'ignore' })
  return success ? stdout.toString() : undefined
}

function listFiles(root: string, command: string, ...args: string[]): string[] {
  const { success, stdout, stderr } = Bun.spawnSync(['git', command, '-z', ...args], { cwd: root })
  if (!success) throw new Error(`git ${command} failed: ${stderr.toString().trim()}`)
  return stdout.toString().split('\0').filter(Boolean)
}

/**
 * The files that differ from the common ancestor of `base` and HEAD: committed, staged, modified, deleted or untracked. A renamed
 * file is listed under both names. The default base is the upstream branch, or HEAD if there is none.
 */
export function changedFiles(root: string, base?: string): { base: string; files: string[] } {
  const name = base ?? tryGit(root, 'rev-parse', '--abbrev-ref', '@{upstream}')?.trim() ?? 'HEAD'
  const ancestor = tryGit(root, 'merge-base', '--end-of-options', name, 'HEAD')?.trim()
  if (ancestor === undefined) {
    throw new Error(`'${name}' is not a commit that shares history with HEAD: name a branch or commit, such as HEAD~1`)
  }
  const tracked = listFiles(root, 'diff', '--name-only', '--no-renames', ancestor, '--')
  const untracked = listFiles(root, 'ls-files', '--others', '--exclude-standard')
  return { base: name, files: [...new Set([...tracked, ...untracked])].sort() }
}

/** `more` adds files that git may no longer list. */
export function readRepository(root: string, more: readonly string[] = []): Repository {
  const read = (file: string) => (existsSync(join(root, file)) ? readFileSync(join(root, file), 'utf8') : '')
  const manifest = (folder: string) =>
    JSON.parse(read(join(folder, 'package.json'))) as { workspaces?: string[]; main: string }
  const listed = listFiles(root, 'ls-files', '--cached', '--others', '--exclude-standard')
  return {
    files: [...new Set([...listed, ...more])],
    read,
    workspaceEntries: (manifest('.').workspaces ?? []).map((folder) => join(folder, manifest(folder).main)),
  }
}
