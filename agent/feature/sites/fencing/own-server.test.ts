/** Plain files stand for cgroups, and `cat` for the guard and the pod. guard/guard.test.ts has real ones, and needs root. */

import { afterEach, expect, mock, spyOn, test } from 'bun:test'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger as log } from '../../../../mesh/logger/logger.ts'
import { GuardFiles, type GuardReport, uptimeMs } from './guard/files.ts'
import * as freezer from './guard/freezer.ts'
import { GuardLauncher } from './guard/launcher.ts'
import { OwnServer } from './own-server.ts'
import { expiredLease as lease } from './protocol/lease.ts'
import type { GuardedPod } from './protocol/records.ts'

const cleanUps: (() => void)[] = []
afterEach(() => {
  for (const cleanUp of cleanUps.splice(0)) cleanUp()
})

async function scene() {
  const directory = mkdtempSync(join(tmpdir(), 'skein-fencing-'))
  const child = Bun.spawn(['cat', '-', directory], { stdin: 'pipe', stderr: 'ignore' })
  cleanUps.push(
    () => child.kill(),
    () => rmSync(directory, { recursive: true }),
  )
  // Its command line is visible once it responds.
  child.stdin.write('.')
  await child.stdout.getReader().read()
  const pod: GuardedPod = {
    uid: 'first',
    name: 'shop/db',
    freezer: join(directory, 'cgroup.freeze'),
    isOrdinal: true,
    volumes: [],
  }
  const unstarted = { ...pod, uid: 'second', freezer: join(directory, 'absent', 'cgroup.freeze') }
  writeFileSync(pod.freezer, '1')
  writeFileSync(join(directory, 'cgroup.procs'), `${child.pid}`)
  const files = new GuardFiles(directory)
  files.writeOrder({ pods: [unstarted, pod], confirmedMs: 0, ownAddresses: { b: '192.168.7.2' } })
  const report = (changes: Partial<GuardReport> = {}) =>
    files.writeReport({
      pid: child.pid,
      executable: 0,
      atMs: uptimeMs(),
      lease,
      guarded: [pod.freezer],
      frozen: [],
      hasWatchdog: false,
      ...changes,
    })
  const options = {
    name: 'a',
    files,
    log,
    freezer,
    launcher: new GuardLauncher(files, undefined),
    found: (): GuardedPod[] => [],
    isBound: () => true,
    hosts: () => ({}),
    ownAddresses: () => undefined,
    grants: () => ({}),
  }
  const server = new OwnServer(options)
  const ensure = spyOn(server.launcher, 'ensure').mockReturnValue()
  /** Ends the process, and returns whether it had been killed before. */
  const end = async () => {
    child.kill('SIGTERM')
    await child.exited
    return child.signalCode === 'SIGKILL'
  }
  const instruct = (...pods: GuardedPod[]) => server.instruct({ pods, confirmedMs: 1 })
  return { server, options, files, pod, unstarted, report, ensure, end, instruct }
}

test.each<[string, (host: Awaited<ReturnType<typeof scene>>) => unknown]>([
  ['is dead', ({ end }) => end()],
  ['is dead, and another process has its PID', ({ report }) => report({ pid: process.pid })],
  ['hangs', ({ report }) => report({ atMs: uptimeMs() - 6000 })],
  ['has not taken it over', ({ report }) => report({ guarded: [] })],
  ['has frozen it', ({ report, pod }) => report({ frozen: [pod.freezer] })],
  ['is about to drop it', ({ instruct, unstarted }) => instruct(unstarted)],
  [
    'does not know of its CSI volume',
    (host) => Object.assign(host, { pod: { ...host.pod, hasExternalVolumes: true } }),
  ],
])('a pod may not start if its guard %s', async (_, fault) => {
  const host = await scene()
  expect(host.server.isRunnable(host.pod)).toBe(false)
  host.report()
  expect(host.server.isRunnable(host.pod)).toBe(true)
  await fault(host)
  expect(host.server.isRunnable(host.pod)).toBe(false)
})

test('a pod that the worker has forgotten stays guarded while it has a cgroup and a bound namespace', async () => {
  const { server, options, pod, unstarted } = await scene()
  expect([server.name, server.pods()]).toEqual(['a', [pod]])
  Object.assign(options, { isBound: () => false, found: () => [unstarted] })
  expect(server.pods()).toEqual([unstarted])
})

test.each([
  [true, false, true],
  [true, true, false],
  [false, false, false],
])('frozen: %p, in the next order: %p, killed: %p', async (isFrozen, stays, isKilled) => {
  const { pod, unstarted, report, instruct, end } = await scene()
  report({ frozen: isFrozen ? [pod.freezer] : [] })
  instruct(unstarted, ...(stays ? [pod] : []))
  expect([await end(), readFileSync(pod.freezer, 'utf8')]).toEqual([isKilled, isKilled ? '0' : '1'])
})

test('a ban outlasts later orders and the agent, and applies only to a pod that has started', async () => {
  const { server, options, files, pod, unstarted, instruct, end } = await scene()
  const third = { ...pod, uid: 'third' }
  for (const one of [pod, pod, unstarted, third]) server.ban(one)
  server.kill(pod)
  instruct()
  expect([await end(), new OwnServer(options).banned]).toEqual([true, [pod, third]])
  server.unban(pod)
  expect(files.order).toEqual({ pods: [], confirmedMs: 1, banned: [third], ownAddresses: { b: '192.168.7.2' } })
  server.exempt()
  expect(files.isExempt).toBe(true)
})

test('a guard is started for pods, and to disarm the watchdog of its predecessor', async () => {
  const { pod, report, instruct, ensure } = await scene()
  instruct()
  expect(ensure).not.toHaveBeenCalled()
  instruct(pod)
  report()
  instruct()
  expect(ensure).toHaveBeenCalledTimes(2)
})

test('a ban that could not be written is written at the next attempt', async () => {
  const { server, files, pod } = await scene()
  spyOn(files, 'writeOrder').mockImplementationOnce(() => {
    throw new Error('ENOSPC')
  })
  expect(() => server.ban(pod)).toThrow('ENOSPC')
  server.ban(pod)
  expect(files.order?.banned).toEqual([pod])
})

test("the guard's report tells of a fault, and of the pods for which it resets the host", async () => {
  const { server, pod, unstarted, report, instruct } = await scene()
  instruct(pod, { ...unstarted, name: 'shop/csi', hasExternalVolumes: true })
  report()
  expect([server.hasFault, server.resetsHost, server.resetsFor]).toEqual([false, false, undefined])
  report({ resetsHost: true, fault: { kind: 'disk', reason: '' } })
  expect([server.hasFault, server.resetsHost, server.resetsFor]).toEqual([true, true, ['shop/csi']])
  expect(server.isRunnable({ ...pod, hasExternalVolumes: true })).toBe(true)
})

test('a guard runs for its peers, and only a guard that may be quiet hears that the agent is idle', async () => {
  const { options, files, report, ensure, server, instruct } = await scene()
  instruct()
  const [peers, write] = [{ self: 'a', others: {} }, spyOn(files, 'writeOrder')]
  for (const _ of 'twice') server.setPeers(peers)
  server.noteIdle()
  expect([write.mock.calls.length, server.needsGuard]).toEqual([1, true])
  server.setPeers({ ...peers, mayBeQuiet: true })
  server.noteIdle()
  expect(files.order).toMatchObject({ confirmedMs: 1, idleMs: expect.any(Number) })
  server.setPeers(undefined)
  report({ guarded: [], contacts: { sinceMs: 0, grantedMs: {}, answeredMs: {} } })
  server.keepGuard()
  expect(ensure).toHaveBeenCalledTimes(1)
  const grants = () => ({})
  expect(new OwnServer({ ...options, grants }).grants).toBe(grants)
})

test('a kill is logged only if something is left of the pod', async () => {
  const { options, pod, unstarted } = await scene()
  const warn = mock()
  const server = new OwnServer({ ...options, log: { warn } as never })
  for (const one of [unstarted, pod]) server.kill(one)
  expect(warn).toHaveBeenCalledTimes(1)
})
