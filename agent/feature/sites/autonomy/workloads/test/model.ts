/** `bun model.ts FIRST COUNT [TEXT]` prints the first violation that contains the text. A count of 1 prints the whole history. */
import { cronjobs, jobs, pods, statefulsets } from '../../../../../../api/schema/generated/resources.ts'
import { Random } from '../../../../../../test/random/random.ts'
import { isJobFinished } from '../../../../../control/controller/job/job.ts'
import { same } from '../facts.ts'
import type { ToyNode } from './toy-node.ts'
import { ToyShop } from './toy-shop.ts'

/** Main and every branch run their controllers all the time, and all of them reach the site log. */
function simulate(seed: number, print?: (line: string) => void): void {
  const random = new Random(seed)
  const concurrencyPolicy = random.pick(['Allow', 'Forbid', 'Forbid', 'Replace'])
  const shop = new ToyShop({ concurrencyPolicy, successfulJobsHistoryLimit: random.below(2) }, random.integer(1, 2))
  if (print) shop.note = print
  shop.isUnharmed = seed % 2 === 0
  const harm = shop.isUnharmed ? 0 : 1
  const switches = random.integer(1, 2)
  const actions: Record<string, [weight: number, act: (node: ToyNode) => unknown]> = {
    reconcile: [30, (node) => node.reconcile(random.chance(0.2) ? 1 : 0)],
    work: [16, (node) => node.work()],
    catchUp: [8, (node) => node.catchUp()],
    control: [8, (node) => random.pick([node.target, node.target, shop.main]).control()],
    schedule: [8, (node) => random.pick([node.target, shop.main]).schedule(node.name)],
    finish: [4, (node) => node.finishJobs()],
    tick: [1, () => (shop.nowMs += 60_000)],
    open: [switches, (node) => node.follow()],
    join: [switches, (node) => node.follow(random.pick(shop.nodes).store)],
    merge: [switches, (node) => node.follow(node.main)],
    restart: [1, (node) => node.restartAgent()],
    powerOff: [harm, (node) => node.powerOff()],
    liftFence: [3 * harm, (node) => shop.setFence(node, false)],
    deletePod: [2 * harm, ({ target }) => target.deletePod(random.pick([{}, ...target.all(pods)]), random.chance(0.7))],
  }
  const names = Object.entries(actions).flatMap(([name, [weight]]) => Array<string>(weight).fill(name))
  shop.nowMs += 60_000
  for (let count = 0; count < 400; count++) {
    const [node, name] = [random.pick(shop.nodes), random.pick(names)]
    print?.(`  ${node.name} ${node.isOn ? name : 'is off'}`)
    if (node.isOn) actions[name]![1](node)
    else if (random.chance(0.1)) shop.setFence(node, true)
    else node.isOn = random.chance(0.1)
  }
  checkRecovery(shop)
}

function checkRecovery(shop: ToyShop): void {
  const { main } = shop
  for (const node of shop.nodes) {
    node.isOn = true
    node.follow(node.main)
    shop.setFence(node, false)
  }
  shop.settle()
  const ran = shop.runs.size
  shop.nowMs += 60_000
  shop.settle()
  shop.note(JSON.stringify([shop.spec, shop.records.list(), main.all(jobs), main.all(pods)]))
  if (shop.runs.size === ran || !main.all(jobs).every(isJobFinished)) throw new Error('a Job is stuck')
  if (shop.running.length !== 1 || !same(main, pods, shop.running[0]!)) throw new Error('main lacks the running pod')
  shop.isUnharmed = false
  for (const ref of [statefulsets, cronjobs]) main.remove(ref, main.list(ref)[0]!)
  shop.settle()
  if (shop.records.list()[0] || shop.nodes.some(({ containers }) => containers.size > 0))
    throw new Error('something is left')
}

export function firstViolation(
  first: number,
  count: number,
  print?: (line: string) => void,
  text = '',
): string | undefined {
  for (let seed = first; seed < first + count; seed++) {
    try {
      simulate(seed, print)
    } catch (error) {
      if (String(error).includes(text)) return `seed ${seed}: ${(error as Error).message}`
    }
  }
  return undefined
}

if (import.meta.main) {
  const [first = 0, count = 1] = process.argv.slice(2).map(Number)
  console.log(firstViolation(first, count, count === 1 ? console.log : undefined, process.argv[4]) ?? 'no violation')
}
