/** What a seed chooses: the cluster, and the steps of each round. Pure. */
import { Random } from '../random/random.ts'

export type Role = 'peer' | 'edge'

/** The roles of each site's servers. Every site is behind its own NAT router. */
export const topologies = {
  one: [['peer']],
  two: [['peer', 'peer']],
  three: [['peer'], ['peer'], ['peer']],
  shops: [['peer'], ['peer', 'peer'], ['edge', 'edge']],
  shop: [['peer'], ['peer', 'peer']],
  'shop-router': [['peer'], ['peer', 'peer']],
  'shop-witness': [['peer'], ['peer', 'peer']],
  'two-witness': [['peer', 'peer']],
  'real-shop': [['peer'], ['peer', 'peer']],
} satisfies Record<string, Role[][]>

export interface Binding {
  /** The site's third vote, as `skein status` names it. */
  arbiter: 'cluster' | 'router' | 'witness'
  /** For `skein node voters`. */
  voters?: number
  /** The site's servers have their own kernel, with systemd. */
  hasRealHosts?: boolean
}

/** The topologies whose applications are bound to the last site. */
export const bindings: Partial<Record<Setup['topology'], Binding>> = {
  shop: { arbiter: 'cluster', voters: 1 },
  'shop-router': { arbiter: 'router', voters: 1 },
  'shop-witness': { arbiter: 'witness' },
  'two-witness': { arbiter: 'witness' },
  'real-shop': { arbiter: 'cluster', voters: 1, hasRealHosts: true },
}

/** Lower seeds choose the topologies without a binding. */
export const firstBoundSeed = 1000
/** Lower seeds choose the topologies without real hosts. */
export const firstRealSeed = 100_000

const topologyNames = Object.keys(topologies) as Setup['topology'][]
/** With the router's vote, several situations have other outcomes. */
export const situationTopologies: string[] = topologyNames.filter(
  (name) => bindings[name] && bindings[name].arbiter !== 'router',
)
const hasRealHosts = (topology: Setup['topology']): boolean => bindings[topology]?.hasRealHosts === true

/** The probability of each. */
export const features = {
  postgres: 0.5,
  helm: 0.5,
  compose: 0.5,
  cron: 0.5,
  autonomy: 0.5,
  'automatic-failover': 0.5,
  'last-release': 0.2,
}

export function offersFeature(topology: Setup['topology'], feature: keyof typeof features): boolean {
  // That ledger takes its programs from the host, and starts psql and a backend for each write.
  if (feature === 'postgres') return !hasRealHosts(topology)
  // A bound namespace is always autonomous.
  return !(topology in bindings && feature === 'autonomy')
}

export interface Setup {
  /** Chooses the servers of the applications, and the order in which backups are set up. */
  seed: number
  topology: keyof typeof topologies
  features: (keyof typeof features)[]
}

export interface StepTraits {
  name: string
  /** It destroys or replaces data, or removes a server. A round has at most one such step. */
  isDestructive?: boolean
  /** The number of servers that it needs. */
  minServers?: number
  /**
   * It needs a topology with a bound namespace, a witness or real hosts. A step needs `namespace-hosts` if it changes a
   * server's files, processes or addresses directly, which works only where all servers share the drill's kernel.
   */
  needs?: 'binding' | 'witness' | 'real-hosts' | 'namespace-hosts'
  /** It has a round to itself. Where such steps fit, they get every third round. */
  runsAlone?: boolean
  /** It expects an outcome of a healthy pair of servers. Only `situationsOf` plans it. */
  isSituation?: boolean
}

export interface PlannedStep {
  name: string
  /** Chooses its server, volume and duration. */
  seed: number
  delaySeconds: number
  manner: 'once' | 'repeated' | 'interrupted'
}

/** The steps of a round overlap. After each round, the cluster must heal. */
export interface Plan extends Setup {
  rounds: PlannedStep[][]
}

const roundsPerPlan = 200
const candidatesPerRound = 4

export function pairsOf(round: readonly { name: string }[]): string[] {
  const names = round.map(({ name }) => name).sort()
  return names.flatMap((first, index) => names.slice(index + 1).map((second) => `${first} + ${second}`))
}

export function possiblePairs(steps: readonly StepTraits[]): string[] {
  const excluded = pairsOf(steps.filter(({ isDestructive }) => isDestructive))
  const pairs = topologyNames.flatMap((name) =>
    pairsOf(steps.filter((step) => !step.runsAlone && hasNeeds(name, step))),
  )
  return [...new Set(pairs)].filter((pair) => !excluded.includes(pair))
}

export function hasNeeds(topology: Setup['topology'], { needs, isSituation }: StepTraits): boolean {
  if (isSituation && !situationTopologies.includes(topology)) return false
  const has = {
    binding: topology in bindings,
    witness: bindings[topology]?.arbiter === 'witness',
    'real-hosts': hasRealHosts(topology),
    'namespace-hosts': !hasRealHosts(topology),
  }
  return needs === undefined || has[needs]
}

/** Prefers pairs of steps that are neither in `covered` nor in an earlier round. */
export function planOf(seed: number, steps: readonly StepTraits[], covered: readonly string[] = []): Plan {
  const random = new Random(seed)
  const [isBound, isReal] = [seed >= firstBoundSeed, seed >= firstRealSeed]
  const topology = random.pick(
    topologyNames.filter((name) => name in bindings === isBound && hasRealHosts(name) === isReal),
  )
  // In a bound namespace, the last release does not keep the invariants during faults.
  const chosen = (Object.keys(features) as Setup['features']).filter(
    (name) => random.chance(features[name]) && offersFeature(topology, name) && !(isBound && name === 'last-release'),
  )
  const usable = steps
    .filter(({ minServers = 1 }) => topologies[topology].flat().length >= minServers)
    .filter((step) => !step.isSituation && hasNeeds(topology, step))
  const solitary = usable.filter(({ runsAlone }) => runsAlone)
  const destructive = usable.filter(({ isDestructive }) => isDestructive)
  const others = usable.filter(({ isDestructive, runsAlone }) => !isDestructive && !runsAlone)
  const seen = new Set(covered)
  const novelty = (round: StepTraits[]) => pairsOf(round).filter((pair) => !seen.has(pair)).length
  const candidate = (isUpgrade: boolean): StepTraits[] => {
    const first = isUpgrade ? { name: 'upgrade' } : random.pick(random.chance(0.7) ? destructive : others)
    const rest = others.filter(({ name }) => name !== first.name)
    if (!isReal) return [first, ...random.sample(rest, 2)]
    // Real hosts are costly, so each round has a step that no other topology can run.
    const second = random.pick(rest.filter(({ needs }) => needs === 'real-hosts'))
    return [first, second, random.pick(rest.filter((step) => step !== second))]
  }
  const rounds = Array.from({ length: roundsPerPlan }, (_, index) => {
    const isUpgrade = index === 0 && chosen.includes('last-release')
    const isSolitary = solitary.length > 0 && index % 3 === 1
    const candidates = isSolitary
      ? [[random.pick(solitary)]]
      : Array.from({ length: candidatesPerRound }, () => candidate(isUpgrade))
    const round = candidates.reduce((best, other) => (novelty(other) > novelty(best) ? other : best))
    for (const pair of pairsOf(round)) seen.add(pair)
    return round.map(({ name }) => ({
      name,
      seed: random.below(1_000_000),
      delaySeconds: random.below(15),
      manner: random.pick(['once', 'once', 'repeated', 'interrupted'] as const),
    }))
  })
  return { seed: random.below(1_000_000), topology, features: chosen, rounds }
}

/**
 * One situation a round, after an upgrade from the last release in some seeds. Their order repeats, because a server
 * yields only once in ten minutes. Real hosts begin with the situations that only they can run.
 */
export function situationsOf(seed: number, topology: Setup['topology'], steps: readonly StepTraits[]): Plan {
  const random = new Random(seed)
  const isUpgraded = random.chance(features['last-release'])
  const usable = steps.filter((step) => step.isSituation && hasNeeds(topology, step))
  const order = random
    .sample(usable, usable.length)
    .sort((a, b) => Number(b.needs === 'real-hosts') - Number(a.needs === 'real-hosts'))
  const names = Array.from({ length: roundsPerPlan }, (_, index) => order[index % order.length]!.name)
  const rounds = [...(isUpgraded ? ['upgrade'] : []), ...names].map((name): PlannedStep[] => [
    { name, seed: random.below(1_000_000), delaySeconds: random.below(4), manner: 'once' },
  ])
  return { seed: random.below(1_000_000), topology, features: isUpgraded ? ['last-release'] : [], rounds }
}

/** Removes rounds, steps and features for as long as the plan still fails. */
export async function shorten(plan: Plan, fails: (plan: Plan) => Promise<boolean>): Promise<Plan> {
  for (const shorter of shorterPlans(plan)) if (await fails(shorter)) return shorten(shorter, fails)
  return plan
}

function* shorterPlans(plan: Plan): Generator<Plan> {
  const { rounds } = plan
  if (rounds.length > 2) yield { ...plan, rounds: rounds.slice(-1) }
  for (let index = 0; index < rounds.length - 1; index++) yield { ...plan, rounds: rounds.toSpliced(index, 1) }
  for (const [index, round] of rounds.entries()) {
    if (round.length > 1)
      for (const at of round.keys()) yield { ...plan, rounds: rounds.with(index, round.toSpliced(at, 1)) }
  }
  for (const index of plan.features.keys()) yield { ...plan, features: plan.features.toSpliced(index, 1) }
}

/** drill.long.ts plays this many rounds of a seed, unless SKEIN_ROUNDS names them. */
export const defaultRounds = 6
