/** The loop device on top of a FUSE file. Only child processes touch that file, because a stopped mirror process blocks them. */
import { existsSync, readdirSync, readFileSync, realpathSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { runDiskProgram, tryProgram } from '../../program/program.ts'

const probeMs = 2000
/**
 * The loop device serves its queue in order, so a commit waits for all bulk writes in it. A short queue keeps them in
 * front of the device, where the kernel takes turns. A request of 1 MiB is one FUSE request.
 */
const queueOptions = { nr_requests: '8', max_sectors_kb: '1024' }
const defaultRequests = '128'
/** A commit may wait behind a discard. */
const discardBytes = String(32 << 20)
const maxAttempts = 20

const queueFile = (device: string, name: string): string => `/sys/block/${basename(device)}/queue/${name}`

const resolved = (path: string): string => join(realpathSync(dirname(path)), basename(path))

/** Empty if the device is not attached, or has gone. */
function attribute(path: string): string {
  try {
    return readFileSync(path, 'utf8').trimEnd()
  } catch {
    return ''
  }
}

/**
 * In a child process, because the kernel first waits for the device's requests, which the mirror may be holding. Some kernels refuse some
 * options.
 */
async function setQueueOptions(device: string, options: Record<string, string>): Promise<void> {
  const changed = Object.entries(options).filter(([name, value]) => attribute(queueFile(device, name)) !== value)
  const script = changed.map(([name, value]) => `echo ${Number(value)} >${queueFile(device, name)}`).join('\n')
  if (script) await tryProgram(['sh', '-c', script], { timeoutMs: Infinity })
}

/** The MAJOR:MINOR of the file system that is mounted at a resolved path. */
function mountedAt(path: string): string | undefined {
  const escaped = path.replace(/[ \t\n\\]/g, (sign) => `\\${sign.charCodeAt(0).toString(8).padStart(3, '0')}`)
  const mounts = readFileSync('/proc/self/mountinfo', 'utf8')
    .split('\n')
    .map((line) => line.split(' '))
  return mounts.findLast((fields) => fields[4] === escaped)?.[2]
}

async function devicesOf(path: string): Promise<string[]> {
  const filesystem = mountedAt(path)
  const devices: string[] = []
  for (const name of filesystem ? readdirSync('/sys/block') : []) {
    if (attribute(`/sys/block/${name}/loop/backing_file`) !== path) continue
    // Another mount namespace may have another file at this path. A file whose process is dead may give no answer.
    const command = ['losetup', '--noheadings', '--output', 'BACK-MAJ:MIN', `/dev/${name}`]
    const backing = (await tryProgram(command, { timeoutMs: probeMs })).stdout.trim()
    if (backing === filesystem || backing === '') devices.push(`/dev/${name}`)
  }
  return devices
}

/** Only `sparse` passes discards on. */
export type DeviceUse = 'allocated' | 'sparse' | 'read-only'

const lacksDiscard = (device: string): boolean =>
  attribute(queueFile(device, 'discard_max_bytes')) === '0' &&
  attribute(queueFile(device, 'discard_max_hw_bytes')) !== '0'

/** Recent kernels never turn a loop device's discard on again, so a sparse image passes over the devices that others have used. */
async function attachNew(path: string, use: DeviceUse): Promise<string> {
  let device = (
    await runDiskProgram(['losetup', '--find', '--show', ...(use === 'read-only' ? ['-r'] : []), path])
  ).trim()
  for (let number = 0; use === 'sparse' && lacksDiscard(device);) {
    await runDiskProgram(['losetup', '--detach', device])
    // losetup creates a device that does not exist. Another program may take a free one first.
    for (let attempts = 0; ;) {
      device = `/dev/loop${number++}`
      if (lacksDiscard(device) || existsSync(`/sys/block/${basename(device)}/loop`)) continue
      const { exitCode, stderr } = await tryProgram(['losetup', device, path], { timeoutMs: Infinity })
      if (exitCode === 0) break
      if (++attempts === maxAttempts) throw new Error(`no loop device with discard is free: ${stderr.trim()}`)
    }
  }
  return device
}

/** Returns the file's only loop device, at the file's current size. */
export async function attachDevice(fuseFile: string, use: DeviceUse = 'allocated'): Promise<string> {
  const path = resolved(fuseFile)
  if (!mountedAt(path)) throw new Error(`no mirror is mounted at ${path}; open the volume as a primary first`)
  // The loop driver uses the size that the kernel has cached, and this refreshes it. A dead process fails here.
  await runDiskProgram(['stat', '--cached=never', path])
  const [attached] = await devicesOf(path)
  if (attached) await runDiskProgram(['losetup', '--set-capacity', attached])
  const device = attached ?? (await attachNew(path, use))
  // With direct I/O, the device submits several requests at once.
  await tryProgram(['losetup', '--direct-io=on', device], { timeoutMs: Infinity })
  const discard: Record<string, string> =
    use === 'read-only' ? {} : { discard_max_bytes: use === 'sparse' ? discardBytes : '0' }
  await setQueueOptions(device, { ...queueOptions, ...discard })
  if (use === 'allocated' && attribute(queueFile(device, 'discard_max_bytes')) !== '0')
    throw new Error(`discard cannot be turned off on ${device}`)
  return device
}

/** Also removes the FUSE mount if no process serves it any more. A device that is in use goes with its last user. */
export async function detachDevice(fuseFile: string): Promise<void> {
  const path = existsSync(dirname(fuseFile)) && resolved(fuseFile)
  if (!path || !mountedAt(path)) return
  for (const device of await devicesOf(path)) {
    // The options would outlive the attachment and affect the device's next user.
    const defaults = {
      discard_max_bytes: attribute(queueFile(device, 'discard_max_hw_bytes')),
      max_sectors_kb: attribute(queueFile(device, 'max_hw_sectors_kb')),
      nr_requests: defaultRequests,
    }
    await setQueueOptions(device, defaults)
    await runDiskProgram(['losetup', '--detach', device])
  }
  const { exitCode } = await tryProgram(['stat', '--file-system', path], { timeoutMs: probeMs })
  if (exitCode === 1 && mountedAt(path)) await runDiskProgram(['umount', '--lazy', '--no-canonicalize', path])
}
