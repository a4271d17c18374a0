/** The checked-out commit, with `-modified` if tracked files have changed, or `unknown` outside a repository. */
export function readCommit(): string {
  const git = (...args: string[]) => Bun.spawnSync(['git', ...args], { cwd: import.meta.dir, stderr: 'ignore' })
  const commit = git('rev-parse', '--short=12', 'HEAD').stdout.toString().trim()
  if (commit === '') return 'unknown'
  const changed = git('status', '--porcelain', '--untracked-files=no').stdout.toString().trim() !== ''
  return changed ? `${commit}-modified` : commit
}
