import '../needs-root.ts'
import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from 'bun:test'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { output } from '../command.ts'
import { Machine } from '../machine.ts'

setDefaultTimeout(1200_000)

describe.each([
  ['Debian 12', {}],
  ['Debian 13', { system: 'trixie' }],
  ['QEMU', { qemu: {} }],
] as const)('%s', (_name, options) => {
  let [machine, share] = [] as unknown as [Machine, string]
  beforeAll(async () => {
    share = mkdtempSync(join(tmpdir(), 'skein-share-'))
    machine = await Machine.create({ name: 'own', init: 'systemd', files: {}, shares: [share], ...options })
    await machine.boot()
  })
  afterAll(async () => {
    await machine?.remove()
    rmSync(share, { recursive: true })
  })

  test('has systemd, D-Bus, cgroup v2, DRBD, btrfs and a watchdog', async () => {
    expect(await machine.output('systemctl is-system-running --wait || systemctl --failed')).toBe('running')
    expect(await machine.output('busctl list')).toContain('org.freedesktop.login1')
    expect(await machine.output('stat -fc %T /sys/fs/cgroup')).toBe('cgroup2fs')
    expect(await machine.output('modprobe -a drbd btrfs softdog && cat /proc/drbd')).toStartWith('version: 8.4')
    expect(await machine.output('cat /sys/class/watchdog/watchdog0/identity')).toBe('Software Watchdog')
  })

  test('passes large input and output of concurrent commands, and shares files', async () => {
    const texts = ['a', 'b', 'c'].map((letter) => letter.repeat(300_000))
    expect(await Promise.all(texts.map((stdin) => output(machine.shell('cat'), { stdin })))).toEqual(texts)
    await machine.output(`printf text >${share}/file`)
    expect(readFileSync(join(share, 'file'), 'utf8')).toBe('text')
  })

  test('a power cut discards a write that reached the disk, but was not flushed', async () => {
    // Any other writer, or a commit of the filesystem's journal, would flush it.
    await machine.output('journalctl --relinquish-var && mount -o remount,commit=600,noinit_itable /')
    const write = (text: string) => `echo ${text} | dd of=/root/block status=none oflag=direct conv=sync,notrunc`
    await machine.output(`set -e; ${write('flushed')}; sync; ${write('cached')}`)
    await machine.powerOff()
    await machine.boot()
    expect(await machine.output(`head -1 /root/block`)).toBe('flushed')
  })

  test('stops when it reboots, and when it shuts down', async () => {
    await machine.run('echo kept >/root/file; systemctl reboot')
    expect(await machine.untilStopped()).toContain('reboot: Restarting system')
    await machine.boot()
    expect(await machine.output('cat /root/file')).toBe('kept')
    await machine.shutDown()
    expect(await machine.consoleTail()).toMatch(/reboot: (Power|System halted)/)
  })
})
