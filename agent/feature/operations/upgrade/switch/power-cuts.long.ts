import '../../../../../test/lab/needs-root.ts'
import { expect, test } from 'bun:test'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { output } from '../../../../../test/lab/command.ts'
import { SmallDisk } from '../../../../../test/lab/small-disk.ts'
import { boot, script } from '../test/stand-in.ts'
import { storedPath } from './executables.ts'
import { readState } from './state.ts'

test('50 power cuts during an upgrade each leave a working executable, and the upgrade continues', async () => {
  const root = mkdtempSync(join(tmpdir(), 'skein-upgrade-cuts-'))
  const [mount, source] = [join(root, 'disk'), join(root, 'source')]
  const disk = await SmallDisk.mount(mount, 600)
  const moments: Record<string, number> = {}
  let spanMs = 100
  try {
    for (let round = 0, cuts = 0; cuts < 50; round++) {
      // Otherwise ext4 would hide a missing fsync before a rename.
      await output(['mount', '-o', 'remount,noauto_da_alloc', mount])
      const kind = (['good', 'good', 'exits', 'good', 'hangs'] as const)[round % 5]!
      const [server, old, next] = [join(mount, `${round}`), script('good'), script(kind)]
      const folder = join(server, 'upgrade')
      const nameOf = (path: string) => ['old', 'new'][[old, next].indexOf(readFileSync(path, 'utf8'))] ?? 'damaged'
      mkdirSync(server)
      writeFileSync(join(server, 'skein'), old, { mode: 0o755 })
      writeFileSync(source, next)
      await output(['sync', '-f', server])
      const program = [process.execPath, join(import.meta.dir, '../test/stand-in.ts'), server, source]
      // The pid namespace ends the candidate together with its supervisor.
      const child = Bun.spawn(['unshare', '--pid', '--kill-child', ...program], { stderr: 'ignore' })
      await child.stdout.getReader().read()
      await Bun.sleep(Math.random() * spanMs)
      disk.shutDown()
      child.kill('SIGKILL')
      await child.exited
      await disk.remount()

      const { trial, previous } = await readState(folder)
      const found = nameOf(join(server, 'skein'))
      expect(kind === 'good' ? ['old', 'new'] : ['old']).toContain(found)
      const isOver = previous !== undefined && trial === undefined
      const moment = `${isOver ? 'finished' : trial ? `trial, ${trial.starts} starts` : 'staging'}, ${found}`
      moments[moment] = (moments[moment] ?? 0) + 1
      spanMs *= isOver ? 0.85 : 1.05
      if (!isOver) cuts++
      await boot(server, source)
      expect(nameOf(join(server, 'skein'))).toBe(kind === 'good' ? 'new' : 'old')
      expect(nameOf(storedPath(folder, (await readState(folder)).previous!))).toBe('old')
    }
    console.log(moments)
  } finally {
    await disk.unmount()
    rmSync(root, { recursive: true })
  }
}, 600_000)
