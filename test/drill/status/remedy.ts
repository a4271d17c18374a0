/** The administrator does what an incident's remedy says, without knowing the fault. */
import type { Machine } from '../world/machine.ts'
import type { World } from '../world/world.ts'
import type { Finding } from './diagnosis.ts'

/** A pattern for the remedy's text, and the action that it asks for. */
export type Response = [RegExp, (words: string) => Promise<unknown>]

export async function powerCycle(machine: Machine): Promise<void> {
  await machine.powerOff()
  await machine.boot()
}

/**
 * Takes the action that the text names first, and returns false if it names none.
 * @param byHand repairs that only the caller can make
 */
export async function followRemedy(world: World, { title, remedy }: Finding, ...byHand: Response[]): Promise<boolean> {
  const { present, admin, round, ledgers, clients } = world
  const named = () => present.find(({ name }) => new RegExp(`\\b${name}\\b`).test(title))!
  const responses: Response[] = [
    ...byHand,
    // systemd kills an agent that does not stop.
    [/systemctl restart skein/, () => named().restartAgent('SIGKILL')],
    [/check its power/, () => powerCycle(named())],
    [/skein node restart/, (command) => admin.run(`${command} ${named().name}`)],
    [
      /skein site takeover(?: --node [\w-]+)?|skein volumes promote [\w/-]+/,
      (command) => admin.run(`${command} --yes`),
    ],
  ]
  const [first] = responses
    .filter(([pattern]) => pattern.test(remedy))
    .sort(([a], [b]) => remedy.search(a) - remedy.search(b))
  if (!first) {
    round.wrongStatus.push(`the remedy names no action that ends the fault: ${remedy}`)
    return false
  }
  const reads = ledgers.map(async (ledger) => {
    const server = world.named(ledger.writes.at(-1)?.node)
    if (server && (await clients.read(ledger, server))) round.beforeRemedy.set(ledger.pvc, ledger.read!)
  })
  await Promise.all(reads)
  world.log(`the administrator follows the remedy: ${remedy}`)
  await first[1](first[0].exec(remedy)![0])
  return true
}
