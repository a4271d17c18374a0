/**
 * Waits for descriptors and timers. Bun's event loop cannot watch a FUSE descriptor or inherit a listener, so this one
 * blocks in its place, and lets Bun take a turn when it needs one. Bun's timers do not wake it: use `after`.
 */
import { drainMicrotasks } from 'bun:jsc'
import { readdirSync, readlinkSync } from 'node:fs'
import { checked, closeOnExec, libc } from './libc.ts'

export const readable = 1
export const writable = 4

export interface Timer {
  cancel(): void
}

/** `struct epoll_event` in 32-bit words. Only x86-64 packs it. */
const [eventWords, dataWord] = process.arch === 'x64' ? [3, 1] : [4, 2]
const [add, remove, modify] = [1, 2, 3]
const maxEvents = 64
/** Bun gets a turn when its thread pool has a result, and after this many for its housekeeping. */
const maxTurnsInARow = 256

const handlers = new Map<number, (events: number) => void>()
const timers = new Set<{ dueMs: number; run: () => void }>()
const events = new Int32Array(maxEvents * eventWords)
const bunsEpoll = findBunsEpoll()
const epoll = checked(libc.epoll_create1(closeOnExec), 'cannot create an event loop')
let nextDueMs = Infinity
let turnsLeft = 0
let deferred: (() => void)[] = []

/** It becomes readable when a call in Bun's thread pool completes. */
function findBunsEpoll(): number {
  // One entry is the listing's own descriptor, which is closed by now.
  const isEpoll = (fd: string): boolean => {
    try {
      return readlinkSync(`/proc/self/fd/${fd}`) === 'anon_inode:[eventpoll]'
    } catch {
      return false
    }
  }
  const found = readdirSync('/proc/self/fd').filter(isEpoll)
  if (found.length !== 1) throw new Error(`expected one event loop in this process, but found ${found.length}`)
  return Number(found[0])
}

/** Calls the handler as long as the descriptor is ready. Replaces its previous handler. */
export function watch(fd: number, wanted: number, handler: (events: number) => void): void {
  const event = new Int32Array(eventWords)
  event[0] = wanted
  event[dataWord] = fd
  checked(libc.epoll_ctl(epoll, handlers.has(fd) ? modify : add, fd, event), 'cannot watch a descriptor')
  handlers.set(fd, handler)
}

export function unwatch(fd: number): void {
  if (handlers.delete(fd)) libc.epoll_ctl(epoll, remove, fd, null)
}

export function closeWatched(fd: number): void {
  unwatch(fd)
  libc.close(fd)
}

export function after(delayMs: number, run: () => void): Timer {
  const timer = { dueMs: performance.now() + delayMs, run }
  timers.add(timer)
  nextDueMs = Math.min(nextDueMs, timer.dueMs)
  return { cancel: () => void timers.delete(timer) }
}

export const sleep = (delayMs: number): Promise<void> => new Promise((resolve) => after(delayMs, resolve))

/** Resolves to whether the task has ended in time. The task continues either way. */
export function endsWithin(limitMs: number, task: Promise<unknown>): Promise<boolean> {
  return new Promise((resolve) => {
    const timer = after(limitMs, () => resolve(false))
    const end = (): void => {
      timer.cancel()
      resolve(true)
    }
    task.then(end, end)
  })
}

/** Runs the task when the current handler and its promises have finished, so that their output can be sent together. */
export function defer(task: () => void): void {
  deferred.push(task)
}

function finishWork(): void {
  for (drainMicrotasks(); deferred.length > 0; drainMicrotasks()) {
    const tasks = deferred
    deferred = []
    for (const task of tasks) task()
  }
}

function runDueTimers(): void {
  const nowMs = performance.now()
  if (nowMs < nextDueMs) return
  nextDueMs = Infinity
  for (const timer of [...timers]) {
    if (timer.dueMs > nowMs) nextDueMs = Math.min(nextDueMs, timer.dueMs)
    else if (timers.delete(timer)) timer.run()
  }
  finishWork()
}

/** Timers run after the descriptors, so that a pause of this process does not expire a response that has arrived. */
function turn(): void {
  finishWork()
  const waitMs = nextDueMs === Infinity ? -1 : Math.max(0, Math.ceil(nextDueMs - performance.now()))
  const count = libc.epoll_wait(epoll, events, maxEvents, waitMs)
  for (let index = 0; index < count; index++) {
    handlers.get(events[index * eventWords + dataWord]!)?.(events[index * eventWords]!)
    finishWork()
  }
  if (count >= 0) runDueTimers()
}

function takeTurns(): void {
  for (turnsLeft = maxTurnsInARow; turnsLeft > 0; turnsLeft--) turn()
  setImmediate(takeTurns)
}

export function startEventLoop(): void {
  watch(bunsEpoll, readable, () => (turnsLeft = 0))
  setImmediate(takeTurns)
}
