import { tryProgram } from '../../../mesh/program/program.ts'
import type { CpuAndMemory } from '../model/resources.ts'
import { cpuWeight } from '../model/resources.ts'

const manager = ['org.freedesktop.systemd1', '/org/freedesktop/systemd1', 'org.freedesktop.systemd1.Manager']
/** systemd's infinity. */
const unlimited = '18446744073709551615'
/** systemd keeps quotas as whole percents: runc rounds up likewise. */
const quotaStepMicros = 10_000

/** D-Bus: name, signature and value of each property of org.freedesktop.systemd1.Slice. Pure. */
export function sliceProperties(limits: CpuAndMemory, cgroupVersion: 1 | 2): [string, string, string][] {
  const { cpuShares, cpuQuotaMicros, cpuPeriodMicros, memoryLimitBytes } = limits
  const perSecond = cpuQuotaMicros && (cpuQuotaMicros * 1e6) / cpuPeriodMicros
  const quota = perSecond ? String(Math.ceil(perSecond / quotaStepMicros) * quotaStepMicros) : unlimited
  const memory = String(memoryLimitBytes ?? unlimited)
  return [
    ...(cgroupVersion === 2
      ? ([
          ['CPUWeight', 't', String(cpuWeight(cpuShares))],
          ['MemoryMax', 't', memory],
        ] as [string, string, string][])
      : ([
          ['CPUShares', 't', String(cpuShares)],
          ['MemoryLimit', 't', memory],
        ] as [string, string, string][])),
    ['CPUQuotaPerSecUSec', 't', quota],
  ]
}

/**
 * Sets a slice's limits, and starts the slice if needed. Limits must go through systemd, which reverts direct cgroup
 * writes at the next daemon-reload. The slice is transient: it lasts until a reboot or `stopSlice`. Throws with the
 * message of busctl, which is part of systemd.
 */
export async function setSlice(slice: string, limits: CpuAndMemory, cgroupVersion: 1 | 2): Promise<void> {
  const properties = sliceProperties(limits, cgroupVersion)
  const accounting = ['CPUAccounting', 'MemoryAccounting', 'TasksAccounting'].map((name) => [name, 'b', 'true'])
  const all = [...accounting, ...properties]
  const started = await call('StartTransientUnit', 'ssa(sv)a(sa(sv))', slice, 'fail', ...array(all), '0')
  if (started === '') return
  if (!/already (exists|loaded)|UnitExists/.test(started)) throw new Error(`slice ${slice}: ${started}`)
  const set = await call('SetUnitProperties', 'sba(sv)', slice, 'true', ...array(properties))
  if (set !== '') throw new Error(`slice ${slice}: ${set}`)
}

/** Kills the slice's processes and removes it. Does nothing if it does not exist. */
export async function stopSlice(slice: string): Promise<void> {
  await call('StopUnit', 'ss', slice, 'replace')
}

const array = (entries: string[][]) => [String(entries.length), ...entries.flat()]

/** What busctl complains of; '' when it does not. */
async function call(method: string, signature: string, ...args: string[]): Promise<string> {
  const command = ['busctl', '--system', 'call', ...manager, method, signature, ...args]
  const { exitCode, outcome, stderr } = await tryProgram(command, { timeoutMs: 30_000 })
  return exitCode === 0 ? '' : stderr.trim() || `busctl ${outcome}`
}
