/** Plays the rounds of a plan, and keeps the evidence. */
import { appendFileSync, copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { builtExecutable } from '../lab/lab.ts'
import { Random } from '../random/random.ts'
import { deploy } from './applications/deploy.ts'
import { loadInvariants, loadSteps, type Step, skipped, type Turn } from './contracts.ts'
import { type Plan, type PlannedStep, pairsOf } from './plan.ts'
import { heal } from './repair/heal.ts'
import { createCluster } from './repair/membership.ts'
import { World } from './world/world.ts'

interface Options {
  executable: string
  directory: string
  /** Only the first round begins after this time. */
  minutes: number
  signal?: AbortSignal
}

interface Outcome {
  violations: { invariant: string; text: string }[]
  pairs: string[]
  /** The plan, up to the last round that began. */
  played: Plan
}

export const resultsDirectory = (name: string): string =>
  join(import.meta.dir, '../../dist/drill', `${name}-${process.pid}`)

export async function runDrill(plan: Plan, { executable, directory, minutes, signal }: Options): Promise<Outcome> {
  mkdirSync(directory, { recursive: true })
  const log = (text: string) => {
    const line = `${new Date().toISOString().slice(11, 19)} ${text.trim().replaceAll('\n', '\n             ')}`
    console.log(line)
    appendFileSync(join(directory, 'timeline.txt'), `${line}\n`)
  }
  const [steps, invariants, startMs] = [await loadSteps(), await loadInvariants(), performance.now()]
  const outcome: Outcome = { violations: [], pairs: [], played: { ...plan, rounds: [] } }
  const { violations, played } = outcome
  const world = new World(plan, log, signal)
  const savePlan = () => writeFileSync(join(directory, 'plan.json'), JSON.stringify(played, null, 2))
  const settle = async () => {
    await heal(world)
    for (const [invariant, check] of invariants)
      for (const text of await check(world)) violations.push({ invariant, text })
  }
  try {
    log(`topology ${plan.topology}, with ${plan.features.join(', ') || 'no optional feature'}`)
    savePlan()
    await world.open(executable)
    signal?.throwIfAborted()
    await createCluster(world)
    await deploy(world)
    await settle()
    for (const round of plan.rounds) {
      const isLate = played.rounds.length > 0 && performance.now() - startMs > minutes * 60_000
      if (violations.length > 0 || isLate) break
      log(`ROUND ${played.rounds.push(round)}: ${round.map(({ name, manner }) => `${name} (${manner})`).join(', ')}`)
      savePlan()
      await world.openConnections()
      world.beginRound()
      const results = round.map((planned) =>
        play(
          world,
          planned,
          steps.find(({ name }) => name === planned.name),
        ),
      )
      await Promise.allSettled(results)
      const pairs = pairsOf((await Promise.all(results)).flat())
      log('the faults have ended')
      await settle()
      outcome.pairs.push(...pairs)
    }
  } catch (error) {
    if (!signal?.aborted)
      violations.push({ invariant: 'the drill could not continue', text: (error as Error).stack ?? String(error) })
  }
  try {
    for (const { invariant, text } of violations) log(`FAILED ${invariant}: ${text}`)
    if (violations.length > 0 && !signal?.aborted) await keepEvidence(world, directory)
  } finally {
    await world.close()
  }
  const summary = `${played.rounds.length} rounds in ${Math.round((performance.now() - startMs) / 1000)} s`
  const replay = `scripts/drill --replay ${directory}/plan.json${executable === builtExecutable ? '' : ` --executable ${executable}`}`
  if (violations.length > 0) log(`Failed after ${summary}. Replay: ${replay}`)
  else log(`${signal?.aborted ? 'Interrupted after' : 'PASSED'} ${summary}`)
  return outcome
}

/** Returns the step, unless it was skipped. */
async function play(world: World, planned: PlannedStep, step: Step | undefined): Promise<PlannedStep[]> {
  const { name, seed, delaySeconds, manner } = planned
  if (!step) throw new Error(`there is no step ${name}`)
  if (step.isDestructive || step.stopsApplications) world.round.mayStopApplications = true
  const random = new Random(seed)
  const turn: Turn = {
    random,
    // Shorter and longer than an election, a branch's opening, and the verdicts about a node.
    hold: () => world.sleep(1000 * random.pick([2, 10, 25, 70])),
    async command(line, on) {
      const result = await world.admin.run(line, on, manner === 'interrupted' ? random.integer(200, 3000) : undefined)
      if (manner !== 'repeated') return result
      const again = await world.admin.run(line, on)
      return again.ok ? again : result
    },
  }
  await world.sleep(1000 * delaySeconds)
  if ((await step.run(world, turn)) !== skipped) return [planned]
  world.log(`${name} is skipped, because it has nothing to act on`)
  return []
}

async function keepEvidence({ machines, realHosts, admin, outside }: World, directory: string): Promise<void> {
  for (const machine of machines) {
    const { name, logFile, isOn } = machine
    await Bun.write(join(directory, `${name}.log`), await Bun.file(logFile).text().catch(String))
    // A real host can write only to the directory that it shares.
    const bundle = outside.path(`${name}.tar.gz`)
    if (isOn && (await admin.read(`skein support-bundle --node ${name} --out ${bundle}`, machine)).ok)
      copyFileSync(bundle, join(directory, `${name}.tar.gz`))
  }
  for (const { name, server } of realHosts) {
    const text = await Bun.file(join(server.machine.directory, 'console.log')).text().catch(String)
    await Bun.write(join(directory, `${name}-console.log`), text)
  }
  for (const line of ['skein volumes list', 'kubectl get nodes,pods,pvc,pv,events -A -o wide'])
    appendFileSync(join(directory, 'state.txt'), (await admin.read(line)).text)
}
