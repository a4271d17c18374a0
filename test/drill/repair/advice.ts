/** How the administrator follows the advice of warnings. Only commands that a warning names are run. */

import type { Warning } from '../../../agent/framework/warning.ts'
import { encryptCommand } from '../steps/encrypt-disk.ts'
import type { Machine } from '../world/machine.ts'
import type { World } from '../world/world.ts'
import { backUp, replaceWithBackup } from './backups.ts'
import { recoverCluster } from './disaster.ts'
import { giveUp, promoteCopies } from './membership.ts'
import { takeOverIfAdvised } from './takeover.ts'

interface Advice {
  world: World
  warning: Warning
  /** The node that reports the warning. */
  machine: Machine
  /** The text that has matched. */
  command: string
}

const asWritten = ({ world, command }: Advice) => world.admin.run(command)

/** The first match counts, so the commands that keep data come first. */
const responses: [RegExp, (advice: Advice) => unknown][] = [
  [/use it with (skein volumes promote \S+ --to [\w-]+)/, ({ world, command }) => world.admin.run(`${command} --yes`)],
  [/skein volumes convert \S+ --class/, ({ world, command }) => world.admin.run(`${command} replicated`)],
  [/skein volumes restore \S+ --replace/, restoreNewerBackup],
  [/run (skein protect [a-z][\w-]*)/, ({ world, command }) => world.admin.run(`${command} --yes`)],
  [/skein volumes restore --lost/, restoreLost],
  [/skein volumes (?:show|describe) \S+$/, purgeDiverged],
  [/skein volumes purge \S+ --orphan --node [\w-]+/, (advice) => isServing(advice.world) && asWritten(advice)],
  [/skein volumes backup\b/, ({ world }) => backUp(world)],
  [/kubectl annotate pv \S+ \S+-$/, asWritten],
  [/skein status --acknowledge volume-writes-lost --subject \S+/, asWritten],
  [/skein keys admit [a-z][\w-]+/, asWritten],
  [/skein keys rotate|skein keys retire|skein (?:backup|snapshot) take|skein upgrade resume/, asWritten],
  [/skein lock enable/, ({ world, machine }) => world.admin.run(encryptCommand(world, machine), machine)],
  [/skein lock test/, ({ world, command, machine }) => world.admin.run(command, machine)],
  [/skein time correct/, correctTime],
  [/skein node remove [\w-]+ --(?:drain|force)/, removeIfGone],
  [/lost permanently, see skein recover/, recoverIfVotersAreGone],
  [/skein site takeover/, ({ world, machine }) => takeOverIfAdvised(world, machine)],
  [/skein recover/, recoverIfVotersAreGone],
]

export async function follow(world: World, warning: Warning, machine: Machine): Promise<void> {
  if (warning.loss) {
    // A loss that is never listed stays unacknowledged, and fails the round.
    const { losses = [] } = (await world.admin.health(machine)) ?? {}
    if (!losses.some(({ code, subject }) => code === warning.code && subject === warning.subject)) return
    world.round.losses.push(...losses)
  }
  for (const text of [warning.line, warning.remedy]) {
    for (const [pattern, respond] of responses) {
      const command = pattern.exec(text)?.at(-1)
      if (command) return void (await respond({ world, warning, machine, command }))
    }
  }
}

/** "Do not run skein volumes purge until the application works again." */
const isServing = ({ round }: World): boolean => round.unhealed.outages.length === 0

function restoreNewerBackup({ world, command }: Advice): void {
  const pvc = command.split(' ')[3]!
  if (!world.round.rewound.has(pvc)) replaceWithBackup(world, pvc)
}

/** Waits for the new servers. A site that has lost its only server needs `--node`. */
async function restoreLost({ world: { admin, tasks, peers, bound }, command }: Advice): Promise<void> {
  if ([...tasks.keys()].some((name) => /^(join|replace) /.test(name))) return
  const { ok, text } = await admin.run(command)
  for (const cancel of text.match(/skein volumes convert \S+ --cancel/g) ?? []) await admin.run(cancel)
  const conversions = text.match(/skein volumes convert \S+ --class/g) ?? []
  for (const convert of conversions) {
    const promote = /skein volumes promote \S+ --to [\w-]+/.exec((await admin.run(`${convert} replicated`)).text)
    if (promote) await admin.run(`${promote[0]} --yes`)
  }
  if (!ok && conversions.length === 0 && text.includes('--node'))
    await admin.run(`${command} --node ${(bound?.servers ?? peers).at(-1)!.name}`)
}

async function purgeDiverged({ world, command }: Advice): Promise<void> {
  if (!isServing(world)) return
  const volume = await world.admin.json<{ name: string; diverged: { snapshot: string }[] }>(command)
  for (const { snapshot } of volume?.diverged ?? [])
    await world.admin.run(`skein volumes purge ${volume!.name} --diverged ${snapshot}`)
}

async function correctTime({ world, command, machine }: Advice): Promise<void> {
  const leader = world.named((await machine.status())?.quorum?.leader)
  if (await world.admin.succeeds(command, leader)) await world.admin.renewKubeconfig()
}

async function removeIfGone({ world, command }: Advice): Promise<void> {
  const name = command.split(' ')[3]!
  if (world.named(name) || world.tasks.has(`replace ${name}`)) return
  if (await promoteCopies(world, name)) await giveUp(world, name)
}

async function recoverIfVotersAreGone({ world, machine }: Advice): Promise<void> {
  const { voters = [], hasQuorum } = (await machine.status())?.quorum ?? {}
  const remaining = voters.filter((name) => world.named(name))
  const { isRestored, lostDisks } = world.round
  if (!isRestored && lostDisks.size > 0 && !hasQuorum && remaining.length <= voters.length / 2)
    await recoverCluster(world, machine)
}
