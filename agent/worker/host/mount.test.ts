import '../../../test/lab/needs-root.ts'
import { afterAll, expect, test } from 'bun:test'
import { closeSync, mkdirSync, mkdtempSync, readdirSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { mount, openTreeWithoutLinks, unmountBelow } from './mount.ts'

const root = realpathSync(mkdtempSync(join(tmpdir(), 'skein-mount-')))
afterAll(() => {
  unmountBelow([root])
  rmSync(root, { recursive: true })
})

test("the tree of a volume's folder has the folder's own mounts, and keeps no image beside it in use", () => {
  mkdirSync(join(root, 'dis'))
  for (const path of ['.images/one', 'disk', 'outer/inner']) {
    mkdirSync(join(root, path), { recursive: true })
    mount('tmpfs', join(root, path), 'tmpfs', 0)
    writeFileSync(join(root, path, 'file'), '')
  }
  const namesIn = (path: string, entry: string): string[] => {
    const tree = openTreeWithoutLinks(root, entry)
    using _ = { [Symbol.dispose]: () => closeSync(tree) }
    return readdirSync(`/proc/self/fd/${tree}/${path}`)
  }
  expect(namesIn('.images/one', 'dis')).toEqual([])
  expect(namesIn('disk', 'disk')).toEqual(['file'])
  expect(namesIn('outer/inner', 'outer')).toEqual(['file'])
})
