import { readdirSync, readFileSync, readlinkSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { isOpen } from '../../agent/feature/access/lock/disk/mounting.ts'
import { detachLoopsBelow } from '../../agent/feature/data/volumes/image/loop.ts'
import { thawAll } from '../../agent/worker/pod-freeze.ts'
import { stateDirectoryOf } from '../../agent/worker/runtime/state-directory.ts'
import { cgroupDirectories, removeCgroups } from './cgroups.ts'
import { output, run } from './command.ts'
import { detachFuseLoops, mirrorProcessesOn } from './mirror-process.ts'
import type { Server } from './server.ts'
import { untilEqual } from './until.ts'

const namespaces = '/run/netns'

/**
 * Cuts a server's power: all its processes at once, and then what a machine's memory holds (mounts, links, tables,
 * namespaces, cgroups, /run). A server with a `disk` of its own also loses its unflushed data. Throws if a
 * process survives.
 */
export async function cutPower(server: Server, cgroupRoot: string): Promise<void> {
  const worker = join(server.dataDirectory, 'worker')
  const state = stateDirectoryOf(worker)
  const runDirectories = [state, `${state}-guard`, `${state}-responder`, `${state}-mirror`]
  const processes = () => [
    ...processesIn(cgroupRoot),
    ...processesNaming([server.dataDirectory, ...runDirectories].map((directory) => `${directory}/`)),
  ]
  // Read before the processes are gone: it is they who tell which namespaces are this server's.
  const podNamespaces = namespacesOf(processes())
  const killed = new Set<number>()
  // Repeated, because a process can start another between the listing and the signal.
  const killRemaining = async () => {
    // The mirror process is last, so that no pod sees its I/O errors. A pod that waits for a held write dies only with it.
    const mirrors = await mirrorProcessesOn(server.host)
    const found = [...processes().filter((pid) => !mirrors.includes(pid)), ...mirrors]
    for (const pid of new Set(found)) {
      kill(pid)
      killed.add(pid)
    }
    // With cgroup v1, a frozen process dies only when it is thawed.
    thawAll(cgroupDirectories(cgroupRoot).map((directory) => join(directory, 'freezer.state')))
    return [...new Set([...found, ...[...killed].filter(isAlive), ...containerProcesses(server)])]
  }
  await killRemaining()
  await server.end('SIGKILL')
  await untilEqual(`no process of ${server.name} survives the power cut`, killRemaining, [])
  // A sandbox that is starting or stopping has a namespace, but no process.
  const recorded = read(join(worker, 'containerd/io.containerd.metadata.v1.bolt/meta.db'))
  podNamespaces.push(...list(namespaces).filter((name) => name.startsWith('cni-') && recorded.includes(name)))
  const isUnlocked = isOpen(server.dataDirectory)
  // Before the containers' file systems are unmounted, because that flushes the disk.
  server.disk?.shutDown()
  await detachFuseLoops([server.dataDirectory, ...runDirectories])
  await unmountBelow([server.dataDirectory, ...runDirectories])
  // Other mount namespaces may have inherited the containers' mounts, which hold the disk until their directories are gone.
  for (const directory of runDirectories) rmSync(directory, { recursive: true, force: true })
  await detachLoopsBelow(server.dataDirectory)
  if (isUnlocked) await output(['umount', '-l', server.dataDirectory])
  await server.disk?.remount()
  for (const name of new Set(podNamespaces)) await run(['ip', 'netns', 'delete', name])
  // A real disk keeps the folder, with its stale sockets and the reserve for a full disk.
  if (!server.disk) rmSync(join(server.dataDirectory, 'run'), { recursive: true, force: true })
  removeCgroups(cgroupRoot)
  await forgetNetwork(server)
}

function processesIn(cgroupRoot: string): number[] {
  const found: number[] = []
  for (const directory of cgroupDirectories(cgroupRoot)) {
    const procs = read(join(directory, 'cgroup.procs'))
    found.push(...procs.split('\n').map(Number).filter(Boolean))
  }
  return found
}

/** Found by their root file system and not by their cgroups, so that it can check what was killed by cgroup. */
export function containerProcesses({ dataDirectory }: Pick<Server, 'dataDirectory'>): number[] {
  const isOwnRoot = (line: string) => line.split(' ')[4] === '/' && line.includes(`${dataDirectory}/`)
  return list('/proc')
    .filter((pid) => /^\d+$/.test(pid) && read(`/proc/${pid}/mountinfo`).split('\n').some(isOwnRoot))
    .map(Number)
}

/** The agent, containerd and its shims name their directories. */
function processesNaming(paths: string[]): number[] {
  return list('/proc')
    .filter((name) => /^\d+$/.test(name) && Number(name) !== process.pid)
    .filter((pid) => {
      const words = `${read(`/proc/${pid}/cmdline`)}/`.split('\0')
      const isOurs = /(^|\/)(skein[\w.-]*|containerd|containerd-shim-runc-v2|runc)$/.test(words[0] ?? '')
      return isOurs && words.some((word) => paths.some((path) => `${word}/`.startsWith(path)))
    })
    .map(Number)
}

function namespacesOf(pids: number[]): string[] {
  const inodes = new Set(pids.map((pid) => link(`/proc/${pid}/ns/net`).replace(/\D/g, '')))
  return list(namespaces).filter(
    (name) =>
      name.startsWith('cni-') && inodes.has(String(statSync(join(namespaces, name), { throwIfNoEntry: false })?.ino)),
  )
}

function kill(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL')
  } catch {
    // Gone meanwhile.
  }
}

function isAlive(pid: number): boolean {
  return !['', 'Z'].includes(/^State:\s+(\w)/m.exec(read(`/proc/${pid}/status`))?.[1] ?? '')
}

async function unmountBelow(directories: string[]): Promise<void> {
  const targets = read('/proc/self/mounts')
    .split('\n')
    .map((line) => line.split(' ')[1] ?? '')
  const ours = targets.filter((target) => directories.some((directory) => target.startsWith(`${directory}/`)))
  for (const target of ours.reverse()) await run(['umount', '-l', target])
}

/** Addresses, links and tables that a node made; the host's own links to other hosts stay. */
async function forgetNetwork({ host }: Server): Promise<void> {
  await host.output(['nft', 'flush', 'ruleset'])
  // The killed programs' sockets would tell their clients of the end, once the cable is back. Not every kernel can destroy them.
  await host.run(['ss', '--kill', '--tcp', 'state', 'fin-wait-1', 'state', 'last-ack', 'state', 'closing'])
  await host.run(['conntrack', '--flush'])
  const links = JSON.parse(await host.output(['ip', '-j', 'link'])) as { ifname: string }[]
  for (const { ifname } of links) {
    if (!['lo', 'wan', 'eth0'].includes(ifname)) await host.run(['ip', 'link', 'delete', ifname])
  }
  await output(host.command(['ip', 'addr', 'flush', 'dev', 'lo']))
  await host.output(['ip', 'addr', 'add', '127.0.0.1/8', 'dev', 'lo'])
  const routes = (await host.output(['ip', 'route'])).split('\n').filter((line) => / proto (?!kernel)/.test(line))
  for (const route of routes)
    await host.run([
      'ip',
      'route',
      'delete',
      ...route
        .trim()
        .split(/\s+/)
        .slice(0, route.startsWith('blackhole') ? 2 : 1),
    ])
}

function read(file: string): string {
  try {
    return readFileSync(file, 'utf8')
  } catch {
    return ''
  }
}

function link(file: string): string {
  try {
    return readlinkSync(file)
  } catch {
    return ''
  }
}

function list(directory: string): string[] {
  try {
    return readdirSync(directory)
  } catch {
    return []
  }
}
