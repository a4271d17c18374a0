import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { output } from '../../test/lab/command.ts'
import { changedFiles } from './repository.ts'

const folder = mkdtempSync(join(tmpdir(), 'skein-changes-'))
afterAll(() => rmSync(folder, { recursive: true }))

const git = (...args: string[]) =>
  output(['git', '-C', folder, '-c', 'user.name=test', '-c', 'user.email=test@skein.invalid', ...args], {
    env: { GIT_CONFIG_GLOBAL: '/dev/null' },
  })
const write = (name: string, text = name) => writeFileSync(join(folder, name), text)

async function commit(...names: string[]): Promise<void> {
  for (const name of names) write(name)
  await git('add', '--all')
  await git('commit', '--message', 'change')
}

test('changes are commits since the base, and modified, deleted, renamed and untracked files', async () => {
  await git('init', '--initial-branch=main')
  write('.gitignore', 'ignored')
  await commit('modified', 'deleted', 'old name', 'untouched')
  await git('branch', 'work')
  await commit('only on main')
  await git('switch', 'work')
  await commit('committed')
  expect(changedFiles(folder)).toEqual({ base: 'HEAD', files: [] })

  write('modified', 'other text')
  rmSync(join(folder, 'deleted'))
  await git('mv', 'old name', 'new näme')
  for (const name of ['untracked', 'ignored']) write(name)
  const uncommitted = ['deleted', 'modified', 'new näme', 'old name', 'untracked']
  expect(changedFiles(folder).files).toEqual(uncommitted)
  expect(changedFiles(folder, 'main').files).toEqual(['committed', ...uncommitted])
  await git('branch', '--set-upstream-to=main')
  expect(changedFiles(folder)).toEqual({ base: 'main', files: ['committed', ...uncommitted] })
  expect(() => changedFiles(folder, 'mian')).toThrow("'mian' is not a commit")
})
