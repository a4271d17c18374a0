/** The checked-out commit, with `-modified` if tracked files have changed, or `unknown` outside a repository. */
export function readCommit(): string {
  if (Bun.which('git') === null) return 'unknown'
  const git = (...args: string[]) => Bun.spawnSync(['git', ...args], { cwd: import.meta.dir, stderr: 'ignore' })
  const commit = git('rev-parse', '--short=12', 'HEAD').stdout.toString().trim()
  if (commit === '') return 'unknown'
  const changed = git('status', '--porcelain', '--untracked-files=no').stdout.toString().trim() !== ''
  return changed ? `${commit}-modified` : commit
}
