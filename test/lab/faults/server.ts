/** Faults of one server, which may be a network namespace or a real host. */
import { mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { GuardFiles } from '../../../agent/feature/sites/fencing/guard/files.ts'
import { type DataDirectory, dataDirectoryAt } from '../../../agent/framework/data-directory.ts'
import { isCgroupV2 } from '../cgroups.ts'
import { output } from '../command.ts'
import { mirrorProcessesOn, mirrorProcessName } from '../mirror-process.ts'
import { installedData, RealServer } from '../real-server.ts'
import type { Server } from '../server.ts'
import { passOnlyArp, type Repair, type SwitchPort } from './lan.ts'

/** Runs a bash script where the server's files and process IDs are valid. */
export function shellOn(server: Server, script: string): Promise<string> {
  return server instanceof RealServer ? server.machine.output(script) : output(['bash', '-c', script])
}

const directoryOf = (server: Server): DataDirectory =>
  dataDirectoryAt(server instanceof RealServer ? installedData : server.dataDirectory)

export function guardDirectoryOf(server: Server): string {
  return GuardFiles.of(directoryOf(server)).directory
}

/** The repair does nothing if the process has been killed, or its host is off. */
async function hang(server: Server, pid: number): Promise<Repair> {
  if (!(pid > 1)) throw new Error(`${server.name} does not run the process that is to hang`)
  const startTime = `cut -d' ' -f22 /proc/${pid}/stat`
  const started = (await shellOn(server, `kill -STOP ${pid} && ${startTime}`)).trim()
  return () => shellOn(server, `[ "$(${startTime})" = ${started} ] && kill -CONT ${pid}`).catch(() => undefined)
}

export async function hangAgent(server: Server): Promise<Repair> {
  return hang(server, (await server.status())!.pid)
}

export async function hangContainerd(server: Server): Promise<Repair> {
  const pattern = `^[^ ]*containerd --config ${directoryOf(server).worker}/`
  return hang(server, Number(await shellOn(server, `pgrep --oldest --full '${pattern}'`)))
}

/** Undefined if the server runs no mirror process. */
export async function mirrorPid(server: Server): Promise<number | undefined> {
  if (!(server instanceof RealServer)) return (await mirrorProcessesOn(server.host))[0]
  return Number(await shellOn(server, `pgrep --oldest --full '^${mirrorProcessName}( |$)' || true`)) || undefined
}

/** Returns whether the server had a mirror process. */
export async function killMirror(server: Server): Promise<boolean> {
  const pid = await mirrorPid(server)
  if (pid !== undefined) await shellOn(server, `kill -KILL ${pid} || true`)
  return pid !== undefined
}

/** Limits the agent of a network namespace to 4% of a CPU. With much less, it counts as not responding. */
export function starveAgent({ pid }: Server): Repair {
  const top = join('/sys/fs/cgroup', isCgroupV2 ? '' : 'cpu')
  const own = (isCgroupV2 ? /^0::(.*)/m : /\bcpu\b[^:]*:(.*)/).exec(readFileSync(`/proc/${pid}/cgroup`, 'utf8'))![1]!
  const limited = join(top, `skein-starved-${pid}`)
  const quota = join(limited, isCgroupV2 ? 'cpu.max' : 'cpu.cfs_quota_us')
  mkdirSync(limited)
  writeFileSync(quota, '4000')
  // With CONFIG_RT_GROUP_SCHED, a new cgroup refuses a process that has a real-time thread.
  Bun.spawnSync(['chrt', '--all-tasks', '--other', '--pid', '0', `${pid}`])
  writeFileSync(join(limited, 'cgroup.procs'), `${pid}`)
  return async () => {
    const move = `echo $pid >${join(top, own, 'cgroup.procs')} || true`
    await output(['bash', '-c', `while read pid <${limited}/cgroup.procs; do ${move}; done`])
    rmdirSync(limited)
  }
}

/** The agent replaces a hung guard, unless it `isUnkillable`, like a process that is stuck in the kernel. */
export async function hangGuard(server: Server, { isUnkillable = false } = {}): Promise<Repair> {
  const report = `${guardDirectoryOf(server)}/report.json`
  const { pid } = JSON.parse(await shellOn(server, `cat ${report}`))
  const repair = await hang(server, pid)
  // A successor finds no process to kill, and waits for the hung guard's lock.
  if (isUnkillable) await shellOn(server, `sed -i 's/"pid":${pid}/"pid":0/' ${report}`)
  return repair
}

/**
 * The server's address answers ARP and nothing else, as with Intel AMT or Wake-on-LAN offload. Cut the power right after this, and
 * leave the cable plugged in. Repair it before the server boots.
 */
export async function answerOnlyArp(server: Server, port: SwitchPort, address: string): Promise<Repair> {
  const pass = await passOnlyArp(port)
  // A namespace's kernel survives the power cut.
  if (!(server instanceof RealServer)) return pass
  await server.host.output(['ip', 'address', 'add', `${address}/32`, 'dev', 'lan'])
  return async () => {
    await server.host.output(['ip', 'address', 'delete', `${address}/32`, 'dev', 'lan'])
    await pass()
  }
}

/** For a server that is off and plugged in. Its kernel runs, but systemd does not start Skein. The repair leaves it off. */
export async function bootWithoutDataDisk(server: Server): Promise<Repair> {
  if (server instanceof RealServer) await server.boot('systemd.mask=skein.service')
  return () => server.powerOff()
}
