/** Freezes only file systems in its own image files. */
import '../../../../test/lab/needs-root.ts'
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { mkdtempSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '../../../../mesh/logger/logger.ts'
import { output, run } from '../../../../test/lab/command.ts'
import { FreezeWatch } from './freeze-watch.ts'

setDefaultTimeout(60_000)
const root = realpathSync(mkdtempSync(join(tmpdir(), 'skein-freeze-')))
const shell = (script: string): Promise<string> => output(['sh', '-ec', `cd ${root}; ${script}`])
const watch = new FreezeWatch([join(root, 'disk')], silentLogger)
const all = ['disk', 'one', 'two']

/** Returns those that were frozen. */
async function thawAll(): Promise<string[]> {
  const frozen: string[] = []
  for (const name of all) if ((await run(['fsfreeze', '-u', join(root, name)])).exitCode === 0) frozen.push(name)
  return frozen
}

beforeAll(async () => {
  await shell(`add() { mkfs.ext4 -q $1 $2; mount -o loop $1 $3; }; mkdir ${all.join(' ')}
    add image 64M disk; add disk/one 8M one; add disk/two 8M two`)
  watch.start()
})
afterAll(async () => {
  watch.stop()
  await thawAll()
  await shell('umount two one; umount -l disk')
  rmSync(root, { recursive: true })
})

test('a freeze that reaches the disk before each volume ends, and leaves everything frozen', async () => {
  await shell('date > one/file; date > two/file; for name in disk two disk one disk; do fsfreeze -f $name; done')
  expect(await thawAll()).toEqual(all)
})

test('a disk stays frozen while no freeze waits for it, even if the writes of a volume do', async () => {
  await shell('fsfreeze -f two; fsfreeze -f disk')
  const written = shell('date > one/file; sync one/file')
  // The watch looks at least twice in this time.
  await Bun.sleep(2500)
  expect(await thawAll()).toEqual(['disk', 'two'])
  await written
})
