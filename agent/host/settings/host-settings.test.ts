import { afterEach, beforeEach, expect, test } from 'bun:test'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { checkHostSettings } from '../check/settings.ts'
import { raiseKernelSettings, readKernelSettings, restoreKernelSettings } from './kernel-settings.ts'
import { exemptFromNeedrestart, exemptionFile, removeNeedrestartExemption } from './needrestart.ts'

const instances = 'proc/sys/fs/inotify/max_user_instances'
let root: string

function write(files: Record<string, string>): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), text)
  }
}

const values = (): number[] => readKernelSettings(root).map(({ current }) => current)
const row = (name: string, isOwner = true): unknown =>
  checkHostSettings(isOwner, root).find(({ item }) => item === name)

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'host-settings-'))
  write({ [instances]: '128\n', 'proc/sys/kernel/panic': '0\n', 'run/other': '' })
  write({ 'etc/needrestart/conf.d/README.needrestart': '' })
})

afterEach(() => rmSync(root, { recursive: true }))

test('stock values are raised, and restored after several starts', () => {
  write({ 'etc/sysctl.conf': '#kernel.panic=0\n', 'usr/lib/sysctl.d/50.conf': 'kernel.panic=0\n' })
  expect(row('kernel panic')).toMatchObject({ state: 'ok', found: 'the node will set kernel.panic=10' })
  expect(row('kernel panic', false)).toMatchObject({ state: 'lack' })
  expect([raiseKernelSettings(root), raiseKernelSettings(root), values()]).toEqual([[], [], [8192, 10]])
  expect(row('kernel panic')).toMatchObject({ state: 'ok', found: 'kernel.panic=10' })
  restoreKernelSettings(root)
  expect(values()).toEqual([128, 0])
})

test.each([
  ['etc/sysctl.d/60-own.conf', '# Ours\n -kernel/panic = 0\n', '/etc/sysctl.d/60-own.conf'],
  ['proc/cmdline', 'ro panic=0', 'command line'],
  ['proc/cmdline', 'ro sysctl.kernel.panic=0', 'command line'],
])('a value that is chosen in %s stays, and its cost is shown', (file, text, place) => {
  write({ [file]: text })
  raiseKernelSettings(root)
  expect(values()).toEqual([8192, 0])
  expect(row('kernel panic')).toMatchObject({ state: 'lack', cost: expect.stringContaining(place) })
})

test('a sufficient value stays, and so does a change after the start', () => {
  write({ 'proc/sys/kernel/panic': '-1\n' })
  raiseKernelSettings(root)
  write({ [instances]: '500\n' })
  expect(row('inotify')).toMatchObject({ state: 'lack', found: 'fs.inotify.max_user_instances=500' })
  restoreKernelSettings(root)
  expect(values()).toEqual([500, -1])
})

test("needrestart's exemption is written and removed, unless the administrator has a rule", () => {
  const file = join(root, exemptionFile)
  raiseKernelSettings(root)
  expect(row('needrestart')).toMatchObject({ state: 'lack' })
  exemptFromNeedrestart(root)
  expect(row('needrestart')).toMatchObject({ state: 'ok', found: expect.stringContaining('does not restart') })
  removeNeedrestartExemption(root)
  write({ 'etc/needrestart/needrestart.conf': '$nrconf{override_rc}{qr(^skein)} = 1;\n' })
  exemptFromNeedrestart(root)
  expect(existsSync(file)).toBe(false)
  write({ 'etc/needrestart/needrestart.conf': '', [exemptionFile]: '# Restart it.\n' })
  exemptFromNeedrestart(root)
  removeNeedrestartExemption(root)
  expect(readFileSync(file, 'utf8')).toBe('# Restart it.\n')
})

test('the name servers behind systemd-resolved are shown', () => {
  write({ 'etc/resolv.conf': 'nameserver 127.0.0.53\n' })
  expect(row('name servers')).toMatchObject({ state: 'lack' })
  write({ 'run/systemd/resolve/resolv.conf': 'nameserver 192.168.1.1\n' })
  expect(row('name servers')).toMatchObject({ state: 'ok', found: '192.168.1.1 (from systemd-resolved)' })
})
