import { expect, test } from 'bun:test'
import { addressOf } from '../../../../network/address/address.ts'
import { drbdPackage } from '../node/drbd-package.ts'
import { Drbd } from './drbd.ts'
import { chooseEndpoints } from './endpoints.ts'
import { conflictOn } from './host.ts'
import { ModuleProbe } from './module-probe.ts'
import { parseGenerations, parseStatus } from './status.ts'

const procDrbd = `version: 8.4.11 (api:1/proto:86-101)
 0: cs:Unconfigured
 1: cs:StandAlone ro:Primary/Unknown ds:UpToDate/DUnknown   s-----
    ns:0 nr:0 dw:4632 dr:272564 al:12 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:0

12: cs:SyncTarget ro:Secondary/Primary ds:Inconsistent/UpToDate C r-----
    ns:0 nr:0 dw:272520 dr:64 al:10 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:12
\t[>...................] sync'ed:  7.5% (252000/272384)K
`

test("DRBD's status is read for each device", () => {
  for (const minor of [0, 2]) expect(parseStatus(procDrbd, minor)).toBeUndefined()
  expect(parseStatus(procDrbd, 1)).toMatchObject({ isPrimary: true, isFrozen: true, link: 'down', isPeerBehind: false })
  expect(parseStatus(procDrbd, 12)).toMatchObject({ disk: 'inconsistent', link: 'resyncing', resyncPercent: 7 })
  const generations = 'BC9545A767B9B313:8708A0E5C906D25F:0000000000000000:0000000000000000:1:1:1:0:0:1:0'
  expect(parseGenerations(generations)).toEqual({ current: 'bc9545a767b9b312', earlier: ['8708a0e5c906d25e'] })
})

test('a host with another user of DRBD is refused', () => {
  const unused = { procDrbd: 'version: 8.4.11', helper: '/sbin/drbdadm', configurationFiles: ['global_common.conf'] }
  expect(conflictOn(unused)).toBeUndefined()
  expect(conflictOn({ ...unused, procDrbd, helper: '/bin/./true' })).toBeUndefined()
  expect(conflictOn({ ...unused, procDrbd, helper: '/bin/true' })).toContain('already uses')
  expect(conflictOn({ ...unused, procDrbd })).toContain('already uses')
  expect(conflictOn({ ...unused, configurationFiles: ['r0.res'] })).toContain('already uses')
  expect(conflictOn({ ...unused, procDrbd: 'version: 9.2.8' })).toContain('9.2.8')
})

test('a mirror prefers a shared network, and never uses public addresses', () => {
  const assigned = ['51.10.0.1/24', '172.17.0.1/16', '10.1.0.1/24', '192.168.7.1/24']
  const own = assigned.map((cidr) => addressOf(cidr.split('/')[0]!))
  const to = (...peer: string[]) => chooseEndpoints({ own, peer: peer.map(addressOf) }, assigned, 3)
  expect(to('172.17.0.1', '10.2.0.2', '192.168.7.2')).toEqual({
    local: '192.168.7.1',
    remote: '192.168.7.2',
    port: 29003,
  })
  expect(to('51.10.0.2')).toBeUndefined()
})

test("a flush reports the device's own error", async () => {
  const drbd = new Drbd({ drbdsetup: '', drbdmeta: '' }, '/dev/null', '')
  await expect(drbd.flushImage()).rejects.toMatchObject({ code: 'EINVAL', syscall: 'fsync' })
})

test.each([
  ['debian', '13', '6.12.43+deb13-cloud-arm64', 'linux-image-arm64'],
  ['debian', '12', '6.12.25+rpt-rpi-2712', 'linux-image-rpi-2712'],
  ['debian', '12', '6.1.75-vendor-rk35xx', undefined],
  ['ubuntu', '24.04', '6.8.0-51-generic', 'linux-image-generic'],
  ['ubuntu', '22.04', '6.8.0-51-generic', 'linux-image-generic-hwe-22.04'],
  ['ubuntu', '22.04', '5.15.0-1070-raspi', 'linux-modules-extra-raspi'],
  ['ubuntu', '24.04', '6.8.0-1010-raspi', 'linux-image-raspi'],
  ['ubuntu', '24.04', '6.8.0-1044-aws', 'linux-modules-extra-aws'],
  ['rocky', '9.5', '5.14.0-503.el9.x86_64', undefined],
])('DRBD for %s %s with the kernel %s is in %s', (id, version, kernel, name) => {
  expect(drbdPackage({ osRelease: `VERSION_ID="${version}"\nID=${id}\n`, kernel })).toBe(name)
})

function moduleThatFails(times: number): { probe: ModuleProbe; host: { loads: number; nowMs: number } } {
  const host = { loads: 0, nowMs: 0 }
  const probe = new ModuleProbe({
    stamp: () => '',
    isInstalled: async () => true,
    load: async () => ++host.loads > times,
    nowMs: () => host.nowMs,
    sleep: async () => {},
  })
  return { probe, host }
}

test('a passing failure of modprobe does not make DRBD unusable', async () => {
  const { probe, host } = moduleThatFails(2)
  expect([await probe.isUsable(), host.loads]).toEqual([true, 0])
  expect(await probe.tryLoad()).toBe(true)
})

test('a module that does not load is tried every ten minutes, and is unusable until it loads', async () => {
  const { probe, host } = moduleThatFails(4)
  expect([await probe.tryLoad(), await probe.tryLoad(), host.loads]).toEqual([false, false, 3])
  host.nowMs += 600_000
  expect([await probe.isUsable(), await probe.tryLoad(), host.loads]).toEqual([false, false, 4])
  host.nowMs += 600_000
  expect(await probe.isUsable()).toBe(true)
})
