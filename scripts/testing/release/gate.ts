/** The tests that every release must pass. All other long tests are in the rotation. */

import { allParts } from '../parts.ts'
import { isNamed, longStep, type Step } from './steps.ts'

/** The limit for the sum of the allowances. It applies to two cores, and excludes the builds before the first part. */
export const gateMinutes = 240

export interface GatePart {
  name: string
  /** The part's share of `gateMinutes`. Steps that still run after it are killed. */
  allowedMinutes: number
  /** The number of steps that run side by side. */
  width: number
  steps: Step[]
}

/** The rounds to play of each seed. With the situations and the seed of `real-hosts`, they have every topology, feature and step (test/drill/seeds.test.ts). */
const drillRounds: Record<number, number[]> = {
  19: [1, 6, 66],
  41: [1, 4, 5],
  58: [1, 10, 39],
  82: [1, 10, 9],
  1037: [1, 7, 52, 5],
  1167: [1, 52, 48, 75],
  1183: [1, 55, 84],
  1375: [1, 42, 2],
}

const conformance = (group: string): Step =>
  longStep('test/conformance/conformance', `nat-${group}`, { SKEIN_GROUP: group, SKEIN_BEHIND_NAT: '1' })

const drill = ([seed, rounds]: [string, number[]]): Step =>
  longStep('test/drill/drill', `${seed}-short`, { SKEIN_SEED: seed, SKEIN_ROUNDS: rounds.join() })

const drillSituations: Step = longStep('test/drill/drill', 'situations', {
  SKEIN_SEED: '1',
  SKEIN_SITUATIONS: 'two-witness',
  SKEIN_ROUNDS: '1,2,3,4,5,6,7,8,9,10,11',
})

const simulator = (path: string, environment: Record<string, string>): Step => longStep(path, 'short', environment)

export const longGate: readonly GatePart[] = [
  {
    name: 'conformance',
    allowedMinutes: 35,
    width: 2,
    steps: [conformance('parallel'), conformance('serial')],
  },
  { name: 'drill', allowedMinutes: 43, width: 3, steps: [...Object.entries(drillRounds).map(drill), drillSituations] },
  {
    name: 'real-hosts',
    allowedMinutes: 78,
    width: 1,
    steps: [
      longStep('test/outside/one-network-guide'),
      longStep('test/outside/production-guide'),
      longStep('test/storage/mirrored-shop'),
      longStep('test/cluster/cgroup-v2'),
      longStep('test/install/reboot'),
      drill(['100057', [1, 36, 34, 4]]),
    ],
  },
  {
    name: 'upgrade-recovery',
    allowedMinutes: 34,
    width: 2,
    steps: [
      longStep('agent/feature/operations/upgrade/rollout/last-release'),
      longStep('test/outside/recovery'),
      longStep('test/fault/restore'),
      longStep('test/storage/restored-cluster'),
      longStep('test/cluster/earlier-releases'),
    ],
  },
  {
    name: 'simulators',
    allowedMinutes: 12,
    width: 2,
    steps: [
      simulator('mesh/raft/test/simulator/simulator', { SEEDS: '1000' }),
      simulator('mesh/branch/test/simulation', { SEEDS: '1000' }),
      simulator('mesh/site-log/test/simulation', { SEEDS: '500' }),
      simulator('agent/control/test/chaos', { SKEIN_SEEDS: '30' }),
      simulator('agent/feature/data/volumes/test/simulator/simulator', { SEEDS: '1000' }),
      simulator('agent/feature/sites/autonomy/test/simulator/simulator', { SEEDS: '200' }),
      simulator('agent/feature/sites/autonomy/test/chain/chain', { SEEDS: '100' }),
    ],
  },
]

/** `scripts/test --all` is two steps, so that a change of the docs or of a long test repeats only the short one. */
export function gateParts(isCheck: (file: string) => boolean): GatePart[] {
  const files = allParts().flatMap((part) => part.files)
  const steps = [
    { name: 'ci:checks', files: files.filter(isCheck) },
    { name: 'ci:tests', files: files.filter((file) => !isCheck(file)) },
  ]
  return [{ name: 'ci', allowedMinutes: 38, width: 1, steps }, ...longGate]
}

/** The parts and steps with these names, or all of them. Throws on a name that matches none. */
export function selectParts(parts: readonly GatePart[], names: readonly string[]): GatePart[] {
  const select = (wanted: readonly string[]): GatePart[] =>
    parts
      .map((part) => ({
        ...part,
        steps: part.steps.filter((step) => wanted.some((name) => name === part.name || isNamed(step, name))),
      }))
      .filter(({ steps }) => steps.length > 0)
  const unknown = names.find((name) => select([name]).length === 0)
  if (unknown !== undefined)
    throw new Error(`the gate has no part or step ${unknown}: scripts/test --release --list shows them`)
  return names.length === 0 ? [...parts] : select(names)
}
