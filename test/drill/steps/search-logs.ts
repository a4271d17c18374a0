import { statfsSync } from 'node:fs'
import { type Step, skipped } from '../contracts.ts'
import { image } from '../world/services.ts'

/** A node keeps no logs once less than a tenth of its disk is free. */
function isNearlyFull(directory: string): boolean {
  try {
    const { bavail, blocks } = statfsSync(directory)
    return bavail < blocks * 0.2
  } catch {
    // Another step has taken the disk.
    return true
  }
}

/** A pod is deleted. A search must then find its last line, or name its node. */
export const step: Step = {
  needs: 'namespace-hosts',
  async run({ admin, peers, round, tasks }, { random, command }) {
    const machine = random.pick(peers.filter(({ isOn }) => isOn))
    if (!machine) return skipped
    const name = `last-words-${Date.now()}`
    const { pid, dataDirectory } = machine.server
    const remove = () => admin.succeeds(`kubectl delete pod ${name} --ignore-not-found --timeout=20s`)
    tasks.set(`delete the pod ${name}`, [remove])
    const overrides = JSON.stringify({ spec: { nodeName: machine.name } })
    await admin.run(`kubectl run ${name} --image=${image} --restart=Never --overrides=${overrides} -- echo ${name}`)
    const hasRun = await admin.succeeds(
      `kubectl wait pod/${name} --for=jsonpath={.status.phase}=Succeeded --timeout=60s`,
    )
    if (!hasRun) return skipped
    let wasFull = isNearlyFull(dataDirectory)
    const watch = setInterval(() => {
      wasFull ||= isNearlyFull(dataDirectory)
    }, 100)
    try {
      if (!(await remove())) return skipped
      const { ok, stdout, text } = await command(`skein logs pod/${name} --grep LAST-WORDS`)
      const isDisturbed = wasFull || !machine.isOn || machine.server.pid !== pid || round.isRestored
      const isMember = (await admin.members())?.includes(machine.name)
      const isExplained = stdout.includes(`/${name} ${name}`) || text.includes(`${machine.name} `)
      // The exit status is 1 if any node is missing.
      const hasSearched = ok || text.includes(' missing')
      if (hasSearched && isMember && !isDisturbed && !isExplained)
        round.wrongOutcomes.push(
          `skein logs has neither the line of the deleted pod ${name}, nor names ${machine.name}`,
        )
    } finally {
      clearInterval(watch)
    }
  },
}
