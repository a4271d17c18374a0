import '../test/lab/needs-root.ts'
import { expect, test } from 'bun:test'
import { join } from 'node:path'
import { run } from '../test/lab/command.ts'

/** Runs the script in its own mount namespace, with the functions of machine.sh. */
function shell(script: string, wrapper: string[] = []) {
  return run([
    'unshare',
    '--mount',
    ...wrapper,
    'bash',
    '-ec',
    `. "$0"; ${script}`,
    join(import.meta.dir, 'machine.sh'),
  ])
}

const decide = 'if has_full_root; then echo full; else echo rootless; fi'

test('only root with its capabilities and writable kernel settings gets the full demo', async () => {
  expect((await shell(decide)).stdout).toBe('full\n')
  for (const capability of ['sys_admin', 'net_admin']) {
    const without = ['setpriv', `--bounding-set=-${capability}`, `--inh-caps=-${capability}`]
    expect((await shell(decide, without)).stdout).toBe('rootless\n')
  }
  expect((await shell(`mount --bind -o ro /proc/sys /proc/sys; ${decide}`)).stdout).toBe('rootless\n')
})

test('a small overlay is refused, with what to mount and how much space is needed', async () => {
  const { exitCode, stderr } = await shell(`mount -t tmpfs -o size=1m tmpfs /tmp; cd /tmp; mkdir lower upper work
    mount -t overlay -o lowerdir=lower,upperdir=upper,workdir=work overlay /tmp; check_lab_machine /tmp/demo`)
  expect(stderr).toMatch(/is an overlay.*--volume \/tmp\.\n.*4 GB/)
  expect(exitCode).toBe(1)
})
