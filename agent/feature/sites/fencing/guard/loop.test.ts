/** The guard's decisions in virtual time. guard.test.ts has real cgroups and ARP, and needs root. */
import { afterEach, expect, mock, spyOn, test } from 'bun:test'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { tryLockDirectory } from '../../../../../mesh/concurrency/directory-lock.ts'
import * as memory from '../../../../../mesh/thread/lock-code.ts'
import * as failover from '../../failover/index.ts'
import type { Order } from '../protocol/confirmation.ts'
import { Exchange } from '../protocol/exchange.ts'
import { pod } from '../test/log-with.ts'
import * as guardFiles from './files.ts'
import * as freezer from './freezer.ts'
import { guardPods, runGuard } from './guard.ts'
import { Watchdog } from './watchdog.ts'

afterEach(() => void mock.restore())

/** A pod that was confirmed at second 0. The partner sends ARP requests all the time, but replies only if `replies` is set. */
function hostIn(directory: string) {
  const files = new guardFiles.GuardFiles(directory)
  const pods = ['.', 'ended'].map((name) => ({
    uid: name,
    name,
    freezer: join(directory, name, 'cgroup.freeze'),
    isOrdinal: true,
    volumes: [],
  }))
  const order = (more: Partial<Order> = {}) =>
    files.writeOrder({ pods, confirmedMs: 100_000, hosts: { b: '192.168.7.3' }, ...more })
  const on = spyOn(process, 'on').mockReturnValue(process)
  const remove = (name: string) => rmSync(join(directory, name))
  writeFileSync(join(directory, 'cgroup.procs'), `${process.pid}`)
  order()
  return { files, order, remove, replies: false, terminate: () => (on.mock.lastCall![1] as () => void)() }
}
type Step = (host: ReturnType<typeof hostIn>) => unknown
const order =
  (more: Partial<Order>): Step =>
  (host) =>
    host.order(more)
const replies =
  (replies: boolean): Step =>
  (host) =>
    Object.assign(host, { replies })
const terminate: Step = (host) => host.terminate()
const isolated = '5 probe, 15 quiet, 15 freeze'

test.each<[string, Record<number, Step>, string]>([
  ['a confirmation after the freeze', { 17: order({ confirmedMs: 117_000 }) }, `${isolated}, 17 thaw, 22 probe`],
  ['replies that end', { 1: replies(true), 8: replies(false) }, '5 probe, 21 quiet, 21 freeze'],
  ['replies to the known address', { 1: replies(true), 2: order({ ownAddresses: { b: 'current' } }) }, '5 probe'],
  ['replies to a new address', { 1: replies(true), 2: order({ ownAddresses: { b: 'former' } }) }, isolated],
  ['changing hosts', { 1: replies(true), 2: order({ hosts: undefined }) }, '15 freeze'],
  ['an exemption', { 1: ({ files }) => files.setExempt(true) }, '5 disarm'],
  [
    'a shared vote',
    { 1: ({ files }) => files.setExempt(true), 20: ({ files }) => files.prepareToShareVote() },
    '5 disarm, 20 arm',
  ],
  ['a final order', { 17: order({ isFinal: true }) }, `${isolated}, 17 kill, 17 thaw`],
  ['no order', { 1: ({ remove }) => remove('order.json') }, '1 disarm'],
  ['SIGTERM', { 1: terminate }, '5 probe, 11 freeze, 11 disarm'],
  ['SIGTERM and pods that exit', { 1: ({ remove }) => remove('cgroup.procs'), 3: terminate }, '3 freeze, 3 disarm'],
])('a guard replaces its predecessor, and then meets %s', async (_, steps, expected) => {
  using cleanUp = new DisposableStack()
  const directory = cleanUp.adopt(mkdtempSync(join(tmpdir(), 'skein-fencing-')), (path) =>
    rmSync(path, { recursive: true }),
  )
  const [host, events, lock] = [hostIn(directory), [] as string[], tryLockDirectory(directory)!]
  let second = -2
  const note = (name: string) => () => void events.push(`${second} ${name}`)
  for (const name of ['freeze', 'thaw', 'kill'] as const)
    spyOn(freezer, `${name}Pod`).mockReturnValue().mockImplementationOnce(note(name))
  const lockCode = spyOn(memory, 'lockCode').mockReturnValue()
  let isArmed = true
  const feed = spyOn(Watchdog.prototype, 'set').mockImplementation((resetWithinMs) => {
    if (isArmed !== (resetWithinMs !== undefined)) note(isArmed ? 'disarm' : 'arm')()
    isArmed = resetWithinMs !== undefined
  })
  const kill = spyOn(process, 'kill').mockImplementation(() => lock[Symbol.dispose]() as never)
  const prototype = guardFiles.GuardFiles.prototype
  cleanUp.adopt(Object.getOwnPropertyDescriptor(prototype, 'guardPid')!, (real) =>
    Object.defineProperty(prototype, 'guardPid', real),
  )
  Object.defineProperty(prototype, 'guardPid', { get: () => (second < -1 ? undefined : process.pid) })
  spyOn(guardFiles, 'uptimeMs').mockImplementation(() => 100_000 + second * 1000)
  spyOn(failover, 'Prober').mockImplementation((() => {
    note('probe')()
    const ask = mock()
    const collect = ({ repliesOnly = false }) =>
      [...ask.mock.lastCall![0].keys()].map((name) => ({ name, hasResponded: host.replies || !repliesOnly }))
    return { ask, collect, close: note('quiet'), hasAddress: (address: string) => address === 'current' }
  }) as never)
  const end = new Error('the test is over')
  spyOn(Bun, 'sleep').mockImplementation(async () =>
    second === 22 ? Promise.reject(end) : void steps[++second]?.(host),
  )

  await runGuard(directory).catch((error) => expect(error).toBe(end))
  expect(events.join(', ')).toBe(expected)
  expect(lockCode).toHaveBeenCalled()
  expect([kill.mock.calls, feed.mock.calls.length]).toEqual([[[process.pid, 'SIGKILL']], second + 1])
  expect(host.files.report!.frozen.length > 0).toBe(expected.includes('freeze') && !expected.includes('thaw'))
})

const peers = { self: 'a', others: {}, mayBeQuiet: true as const }
const withPeers: Order = {
  pods: [{ ...pod, hasExternalVolumes: true }],
  confirmedMs: 0,
  hosts: { b: '' },
  peers,
  usesGrants: true,
}

interface Host {
  /** Of the watchdog. */
  problem?: string
  fault?: object
  /** The results of reading the exemption. */
  exemptions?: boolean[]
}

/** Runs one tick for each step, with that step's time and order. The guard exits after the last step. */
async function eventsOf(steps: [atMs: number, order: Order][], { problem, fault, exemptions }: Host = {}) {
  const [events, reports] = [[] as string[], [] as guardFiles.GuardReport[]]
  const note = (name: string) => () => void events.push(name)
  const files = {
    get order() {
      return steps[reports.length]![1]
    },
    get isExempt() {
      return exemptions?.shift() === true
    },
    nowMs: () => steps[reports.length]![0],
    writeReport: (report: guardFiles.GuardReport) => reports.push(report),
  }
  spyOn(Bun, 'sleep').mockImplementation(async (ms) => note(`sleep ${ms}`)())
  spyOn(Exchange.prototype, 'pause').mockImplementation(note('pause'))
  spyOn(Exchange.prototype, 'challenge').mockImplementation(function (this: Exchange, isQuiet) {
    note(`${isQuiet ? 'quiet' : 'loud'} ${this.peers.self}`)()
    Object.assign(this, { fault })
  })
  await guardPods({
    files,
    freezer: { freezePod: note('freeze'), thawPod: note('thaw'), killPod: note('kill') },
    watchdog: { set: note('feed'), problem },
    agent: { killIfHung: note('watch') },
    openSocket: () => note('open')() ?? { close: note('close') },
    isLeaving: () => reports.length === steps.length - 1,
  } as never)
  return { events: events.join(', '), reports }
}

test('a guard challenges its peers until its lease ends, and stops feeding the watchdog a minute later', async () => {
  const { events, reports } = await eventsOf([
    [0, withPeers],
    [3000, { ...withPeers, peers: { ...peers, self: 'renamed' } }],
    [10_000, withPeers],
    [70_000, { ...withPeers, peers: undefined }],
    [71_000, withPeers],
  ])
  expect(events.split(/, watch, /)).toEqual([
    'open, quiet a, feed',
    'sleep 500, loud renamed, feed',
    'sleep 500, pause, freeze, feed',
    'sleep 500, close, freeze',
    'sleep 1000, open, pause, freeze, close',
  ])
  expect(reports[0]).toMatchObject({ hasWatchdog: true, resetsHost: true, fenceWaitMs: 25_000 })
  expect(reports[2]!.fenceWaitMs).toBeUndefined()
})

test('a guard with a fault is loud, and a guard without a watchdog promises no reset', async () => {
  const steps = [0, 500, 1000].map((atMs): [number, Order] => [atMs, withPeers])
  const { events, reports } = await eventsOf(steps, { problem: 'no device', fault: { kind: 'disk' } })
  expect(events).toMatch(/quiet a.*loud a/)
  expect(reports[0]).toMatchObject({ hasWatchdog: false, resetsHost: false })
})

test.each([
  [[true, true], 5000],
  [[true, false], 0],
  [[false, true], 0],
])('an exemption that is %j before and after the order confirms the lease at %d ms', async (exemptions, atMs) => {
  expect((await eventsOf([[5000, withPeers]], { exemptions })).reports[0]!.lease.confirmedMs).toBe(atMs)
})

test('a guard without external volumes promises no reset', async () => {
  expect((await eventsOf([[0, { ...withPeers, pods: [pod] }]])).reports[0]!.resetsHost).toBeUndefined()
})
