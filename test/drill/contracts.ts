/** A step is a file in `steps` or `situations` that exports `step`. An invariant is a file in `invariants` that exports `invariant`. */
import { readdirSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { Random } from '../random/random.ts'
import type { StepTraits } from './plan.ts'
import type { Result } from './world/administrator.ts'
import type { Machine } from './world/machine.ts'
import type { World } from './world/world.ts'

export interface Turn {
  random: Random
  /** Runs the step's main `skein` or `kubectl` command, which the plan may interrupt or repeat. It may be refused. */
  command(line: string, on?: Machine): Promise<Result>
  /** Waits for the duration of a fault. */
  hold(): Promise<void>
}

export interface Step extends Omit<StepTraits, 'name'> {
  /** It stops applications on purpose, as a destructive step may, so their outage is not compared with the control's. */
  stopsApplications?: boolean
  /** A fault ends before this returns. A procedure that must be completed goes into `world.tasks`. */
  run(world: World, turn: Turn): Promise<unknown>
}

/** Returns the violations. It is called after each round, when the cluster has healed or has failed to. */
export type Invariant = (world: World) => string[] | Promise<string[]>

/** The result of a step that has found no server or volume to act on. */
export const skipped = Symbol('skipped')

async function load<T>(folder: string, key: string): Promise<[string, T][]> {
  const files = readdirSync(join(import.meta.dir, folder)).filter((file) => !file.endsWith('.test.ts'))
  return Promise.all(
    files.sort().map(async (file) => [basename(file, '.ts'), (await import(`./${folder}/${file}`))[key]]),
  )
}

export const loadInvariants = (): Promise<[string, Invariant][]> => load('invariants', 'invariant')

export const loadSteps = async (): Promise<(Step & StepTraits)[]> =>
  [...(await load<Step>('steps', 'step')), ...(await load<Step>('situations', 'step'))].map(([name, step]) => ({
    ...step,
    name,
  }))
