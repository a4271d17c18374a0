/** The thread of `FreezeWatch`. It acts through synchronous calls, because writes to a frozen disk may occupy Bun's whole pool. */
import { dlopen } from 'bun:ffi'
import { closeSync, existsSync, openSync, readdirSync, readFileSync, realpathSync } from 'node:fs'
import { rename } from 'node:fs/promises'
import { basename, join } from 'node:path'

declare const self: Worker

const { symbols: libc } = dlopen('libc.so.6', { ioctl: { args: ['i32', 'u64', 'u64'], returns: 'i32' } })
const [freezeRequest, thawRequest] = [0xc0045877, 0xc0045878]
const ioctlNumber = process.arch === 'x64' ? 16 : 29
const idleMs = 1000
/** Each further bind mount can freeze the disk again, so the watch looks more often for this long after a thaw. */
const alert = { everyMs: 50, forMs: 5000 }

/** Processes and devices can disappear at any moment. */
function unlessGone<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch {
    return undefined
  }
}

const textOf = (path: string): string => unlessGone(() => readFileSync(path, 'utf8')) ?? ''

/** The backing file of the loop device whose file system this thread is freezing, or an empty string. */
function imageFrozenBy(task: string): string {
  const [call, descriptor, request] = textOf(`${task}/syscall`).split(' ')
  // A caller that passes the request as an int extends its sign.
  if (Number(call) !== ioctlNumber || !request?.endsWith(freezeRequest.toString(16))) return ''
  const mountId = /mnt_id:\t(\d+)/.exec(textOf(`${task}/fdinfo/${Number(descriptor)}`))?.[1]
  const mounts = textOf(`${task}/mountinfo`).split('\n')
  const source = mounts
    .find((line) => line.startsWith(`${mountId} `))
    ?.split(' - ')[1]
    ?.split(' ')[1]
  return source ? textOf(`/sys/block/${basename(source)}/loop/backing_file`) : ''
}

function isFreezingVolume(directories: string[]): boolean {
  const tasksOf = (pid: string): string[] =>
    (unlessGone(() => readdirSync(`/proc/${pid}/task`)) ?? []).map((id) => `/proc/${pid}/task/${id}`)
  const images = readdirSync('/proc').filter(Number).flatMap(tasksOf).map(imageFrozenBy)
  return images.some((image) => directories.some((directory) => image.startsWith(`${directory}/`)))
}

/** False if the directory's file system was not frozen. */
function thaw(directory: string): boolean {
  const descriptor = openSync(directory, 'r')
  const result = libc.ioctl(descriptor, thawRequest, 0)
  closeSync(descriptor)
  return result === 0
}

/** Linux waits for a thaw before it looks for the file, so this blocks on a frozen disk, and writes nothing. */
async function untilWritable(directory: string): Promise<void> {
  const absent = join(directory, '.absent')
  await rename(absent, absent).catch(() => {})
}

async function watch(directories: string[]): Promise<never> {
  const probing = new Set<string>()
  for (let alertUntilMs = 0; ;) {
    for (const directory of directories.filter((one) => !probing.has(one))) {
      probing.add(directory)
      void untilWritable(directory).then(() => probing.delete(directory))
    }
    await Bun.sleep(performance.now() < alertUntilMs ? alert.everyMs : idleMs)
    if (probing.size === 0 || !isFreezingVolume(directories)) continue
    for (const directory of [...probing].filter((one) => unlessGone(() => thaw(one)))) {
      self.postMessage(directory)
      alertUntilMs = performance.now() + alert.forMs
    }
  }
}

self.onmessage = ({ data }: MessageEvent<string[]>): void =>
  void watch(data.filter((path) => existsSync(path)).map((path) => realpathSync(path)))
