import { expect, test } from 'bun:test'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { testIf } from '../../../test/lab/conditional.ts'
import { addedDirectives, unitName, unitText } from './unit.ts'
import { commandWords, execStartOf } from './unit-file.ts'

test('flags reach the command as they were given', () => {
  const text = unitText({
    executable: '/usr/local/bin/skein',
    flags: ['--data-dir', '/srv/my data', '--name', '100%$A'],
    mounts: [],
  })
  expect(text).toContain('ExecStart=/usr/local/bin/skein start --data-dir "/srv/my data" --name 100%%$$A\n')
})

test('the command is read from the unit as it was given', () => {
  const flags = ['--data-dir', '/srv/my "data"', '--name', '100%$A\\', '', '--replace']
  const text = unitText({ executable: '/opt/a b/skein', flags, mounts: [] })
  expect(commandWords(execStartOf(text)!)).toEqual(['/opt/a b/skein', 'start', ...flags])
  expect(execStartOf('[Unit]\n')).toBeUndefined()
})

test('the node waits for its data disk', () => {
  const text = unitText({ executable: '/usr/bin/skein', flags: [], mounts: ['/srv/my $data'] })
  expect(text).toContain('\nRequiresMountsFor="/srv/my $data"\n')
})

test('lines that somebody added to the unit are written again', () => {
  const options = { executable: '/usr/bin/skein', flags: [], mounts: ['/srv/a'] }
  const edited = unitText(options)
    .replace('Type=notify\n', 'Type=notify\nEnvironment = HTTPS_PROXY=http://proxy:3128\n')
    .replace('[Unit]\n', '[Unit]\nRequiresMountsFor=/mnt/usb\n')
  const moved = unitText({ ...options, mounts: ['/srv/b'], added: addedDirectives(edited) })
  expect(addedDirectives(moved)).toEqual([
    { section: 'Unit', line: 'RequiresMountsFor=/mnt/usb' },
    { section: 'Service', line: 'Environment=HTTPS_PROXY=http://proxy:3128' },
  ])
})

test('pods survive the end of the agent', () => {
  const text = unitText({ executable: '/usr/local/bin/skein', flags: [], mounts: [] })
  expect(text).toContain('\nKillMode=process\n')
  expect(text).toContain('\nDelegate=yes\n')
  expect(text).toContain('\nType=notify\n')
  // An upgrade's candidate would not send the keep-alive.
  expect(text).not.toContain('WatchdogSec')
  expect(text).toContain('\nWatchdogSignal=SIGKILL\n')
})

testIf(Bun.which('systemd-analyze') !== null, 'needs systemd')('systemd itself finds no fault with it', () => {
  const directory = mkdtempSync(join(tmpdir(), 'skein-unit-'))
  try {
    const file = join(directory, unitName)
    writeFileSync(
      file,
      unitText({ executable: '/bin/true', flags: ['--data-dir', '/srv/my data'], mounts: ['/srv/my 100% data'] }),
    )
    const { exitCode, stderr } = Bun.spawnSync(['systemd-analyze', 'verify', '--man=no', file])
    const said = stderr
      .toString()
      .split('\n')
      .filter((line) => line.includes(unitName))
    expect(said).toEqual([])
    expect(exitCode).toBe(0)
  } finally {
    rmSync(directory, { recursive: true })
  }
})

test('the node starts once the host has its addresses', () => {
  const unit = unitText({ executable: '/usr/bin/skein', flags: [], mounts: [] })
  expect(unit).toContain('Wants=network-online.target\nAfter=network-online.target\n')
})
