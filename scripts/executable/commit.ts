/** A new file counts as a change only here. Users keep downloads and keys at the top of a clone. */
const sourceFolders = ['agent', 'api', 'mesh', 'scripts', 'test'].map((folder) => `:/${folder}`)

/** The checked-out commit, with `-modified` if there are uncommitted changes, or `unknown` if git cannot tell. */
export function readCommit(directory: string = import.meta.dir): string {
  if (Bun.which('git') === null) return 'unknown'
  const git = (...args: string[]) =>
    Bun.spawnSync(['git', ...args], { cwd: directory, stderr: 'ignore' })
      .stdout.toString()
      .trim()
  const commit = git('rev-parse', '--short=12', 'HEAD')
  if (commit === '') return 'unknown'
  const changes =
    git('status', '--porcelain', '--untracked-files=no') ||
    git('ls-files', '--others', '--exclude-standard', '--', ...sourceFolders)
  return changes === '' ? commit : `${commit}-modified`
}
