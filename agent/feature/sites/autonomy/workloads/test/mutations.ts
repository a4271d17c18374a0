import type { Mutation } from '../../test/simulator/mutations.ts'

const of = (file: string, name: string, from: string, to: string, violates: string): Mutation => {
  return { file: `agent/feature/sites/autonomy/workloads/${file}.ts`, name, from, to, violates, seed: 0 }
}

// biome-ignore format: a table
export const mutations = [
  of('claim', 'a pod ignores its predecessor', 'held && held.value.uid !== uidOf(pod)', 'false', 'an ordinal runs twice'),
  of('claim', 'a forgotten tick runs again', 'run || isSpent(ticks.value.ticks, tick, facts.nowMs)', 'run', 'a tick has two Jobs'),
  of('claim', 'Forbid is left to the controllers', "=== 'Forbid'", "=== ''", 'Jobs overlap'),
  of('claim', 'a store may lack a running pod', 'return !pod || ', 'return pod && ', 'a Job repeats its work'),
  of('claim', 'a store may lack a counted pod', '< run.counted', '< 0', 'a Job repeats its work'),
  of('claim', "a branch's pod has no copy", 'undefined : copyOf(pod)', 'undefined : undefined', 'a pod was stopped'),
  of('own-pods', 'a restarted agent releases its pods', 'if (!local) return release', 'if (!local?.pod) return release', 'a pod was stopped'),
  of('retention', 'a branch drops copies', 'hasArrived = isOnMain(facts) &&', 'hasArrived =', 'a pod was stopped'),
  of('retention', "a branch forgets main's Jobs", "cron ? [] : step('forget', forget, true)", "cron ? [] : step('forget', forget)", 'a pod was stopped'),
  of('retention', 'ticks outlive their CronJob', '!find(store, cronjobs, namespace, name)', 'false', 'something is left'),
  of('cleanup', 'duplicates stay', 'tick === undefined ||', 'true ||', 'a Job is stuck'),
]
