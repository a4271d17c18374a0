/** Compares the predictions of `skein site check` with what the clients see during a failure. */
import type { SiteReport } from '../../../agent/feature/sites/sites/check/finding.ts'
import type { Failure, Outcome, Prediction } from '../../../agent/feature/sites/sites/check/prediction.ts'
import type { Random } from '../../random/random.ts'
import { readTicks } from '../applications/ticks.ts'
import { followTakeoverAdvice } from '../repair/takeover.ts'
import { dead } from '../status/expected.ts'
import { judgeStatus } from '../status/judge.ts'
import type { World } from '../world/world.ts'
import { cronJobOutcome, isAsPredicted, ledgerOutcome } from './outcome.ts'

export interface Comparison {
  /** NAMESPACE/NAME, which a ledger's workload shares with its PVC. */
  workload: string
  startMs: number
  predicted: Outcome | undefined
  isRight: boolean
  text: string
}

/** Longer than a failover, a CronJob's interval, and the time after which a pair gives up a silent arbiter. */
const shortestMs = 100_000
/** Shorter than the default toleration, so that an ordinary eviction does not count as a failover. */
const longestMs = 200_000

export async function predict({ admin, bound }: World): Promise<Prediction[]> {
  // The exit status is 1 if any workload would stop.
  const { stdout, text } = await admin.read(`skein site check ${bound!.site.name} --output json`)
  if (stdout === '') throw new Error(`skein site check: ${text}`)
  return (JSON.parse(stdout) as { sites: SiteReport[] }).sites[0]?.predictions ?? []
}

const predictionFor = (predictions: Prediction[], workload: string, { failure, node }: Failure): Outcome | undefined =>
  predictions.find((one) => `${one.namespace}/${one.name}` === workload && one.failure === failure && one.node === node)

const textOf = ({ outcome, seconds, code }: Outcome): string =>
  [outcome, seconds !== undefined && `(${seconds} s)`, code && `(${code})`].filter(Boolean).join(' ')

function compare(world: World, predictions: Prediction[], { failure, node }: Failure, startMs: number): Comparison[] {
  const period = { startMs, endMs: Date.now(), node }
  const outcomes = new Map(
    world.bound!.ledgers.map(({ pvc, writes, held }) => [pvc, ledgerOutcome(writes, period, held.mirror)]),
  )
  outcomes.set('shop/tick', cronJobOutcome(readTicks(world.outside), period))
  return [...outcomes].map(([workload, observed]) => {
    const predicted = predictionFor(predictions, workload, { failure, node })
    const text = `${failure}${node ? ` of ${node}` : ''}: ${workload} ${textOf(observed)}; predicted: ${predicted ? textOf(predicted) : 'nothing'}`
    return { workload, startMs, predicted, isRight: isAsPredicted(predicted, observed), text }
  })
}

/** Watches a failure that has just begun, and adds the comparisons to the round. */
export async function observe(world: World, predictions: Prediction[], failure: Failure): Promise<void> {
  const startMs = Date.now()
  const now = () => compare(world, predictions, failure, startMs)
  await world.sleep(shortestMs)
  while (now().some(({ isRight }) => !isRight) && Date.now() - startMs < longestMs) await world.sleep(3000)
  const comparisons = now()
  for (const { text } of comparisons) world.log(text)
  world.round.comparisons.push(...comparisons)
}

/** One server of the site loses power or its cable, which is the same for the other servers. */
export function observeDeath(
  world: World,
  random: Random,
  predictions: Prediction[],
  failure: Failure['failure'],
): Promise<unknown> {
  const isUnplugged = random.chance(0.4)
  return world.withMachine(random, world.bound!.servers, async (machine) => {
    const node = machine.name
    const isOnlyFault = failure === 'death' && !(await world.bound!.lacksThirdVote())
    const watch = async (): Promise<void> => {
      await observe(world, predictions, { failure, node })
      if (isOnlyFault) await judgeStatus(world, dead(machine))
    }
    if (isUnplugged) return machine.unplugged(watch)
    await Promise.all([machine.powerOff(), watch()])
    await observeTakeover(world, predictions, node)
    await machine.boot()
  })
}

/** A takeover must start the workloads that lack only the third vote. */
async function observeTakeover(world: World, predictions: Prediction[], node: string): Promise<void> {
  const { round, bound, outside } = world
  const survivesIfConnected = (workload: string): boolean =>
    predictionFor(predictions, workload, { failure: 'death', node })?.outcome !== 'stops'
  const stopped = round.comparisons
    .filter(({ workload, predicted }) => predicted?.code === 'no-third-vote' && survivesIfConnected(workload))
    .map(({ workload }) => workload)
  if (stopped.length === 0) return
  const startMs = Date.now()
  const lastMs = (workload: string): number =>
    bound!.ledgers.find(({ pvc }) => pvc === workload)?.writes.at(-1)?.acknowledgedMs ?? readTicks(outside).at(-1)!.atMs
  const waiting = () => stopped.filter((workload) => lastMs(workload) < startMs)
  while (waiting().length > 0 && Date.now() - startMs < longestMs) {
    if (!round.isTakenOver) await followTakeoverAdvice(world)
    await world.sleep(3000)
  }
  round.stoppedDespiteAdvice.push(...waiting())
}
